name: Set up nats
description: Install the nats command line, and start a nats-server if needed
inputs:
  version:
    description: Version of nats, for example 0.17.0. By default that of the action's tag, or the newest
  sha256:
    description: Expected SHA-256 checksum of the archive. By default the one in the release
  server:
    description: Flags of `nats server run`, for example --jetstream. They start a server; its URL is NATS_URL in later steps
runs:
  using: composite
  steps:
    - name: Install nats
      shell: bash
      env:
        NATS_VERSION: ${{ inputs.version || (startsWith(github.action_ref, 'v') && github.action_ref || '') }}
        NATS_SHA256: ${{ inputs.sha256 }}
        NATS_RELEASES: ${{ github.server_url }}/${{ github.action_repository || github.repository }}/releases
      run: |
        export NATS_INSTALL_DIR="$RUNNER_TEMP/nats"
        sh "$GITHUB_ACTION_PATH/install.sh"
        echo "$NATS_INSTALL_DIR" >> "$GITHUB_PATH"
    - name: Start a server
      if: inputs.server != ''
      shell: bash
      env:
        SERVER_FLAGS: ${{ inputs.server }}
      run: |
        log="$RUNNER_TEMP/nats-server.log"
        # Errors and notices have URLs too. Only stdout shows that the server is ready.
        ready="$RUNNER_TEMP/nats-server.out"
        : > "$ready"
        # shellcheck disable=SC2086 # these are several words
        nohup nats server run --install $SERVER_FLAGS > "$ready" 2> "$log" &
        url='(nats|tls)://[^"[:space:]]+'
        until [[ $(cat "$ready") =~ $url ]]; do
          kill -0 $! 2> /dev/null || { cat "$log"; exit 1; }
          if [ "$SECONDS" -ge 120 ]; then
            echo 'error: the server did not start within 2 minutes'
            cat "$log"
            kill $!
            exit 1
          fi
          sleep 0.1
        done
        echo "NATS_URL=${BASH_REMATCH[0]}" >> "$GITHUB_ENV"
