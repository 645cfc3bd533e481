# An image for jobs and for looking around in a cluster. The context is a folder with the Debian packages of a release:
#
#   npm run package
#   docker build --file Dockerfile packages/
FROM debian:trixie-slim
ARG TARGETARCH
COPY nats_*_${TARGETARCH}.deb /tmp/
# Group 0 may write to the home folder, because that is the group of a container that runs with another user ID.
RUN apt-get update && \
    apt-get install --yes --no-install-recommends ca-certificates curl jq tini wget /tmp/nats_*.deb && \
    rm -rf /var/lib/apt/lists/* /tmp/nats_*.deb && \
    useradd --create-home --uid 1000 --shell /bin/bash nats && \
    chgrp 0 /home/nats && \
    chmod 770 /home/nats
# In place of nats-box, the Helm chart of NATS links its contexts into XDG_CONFIG_HOME, and then calls /entrypoint.sh.
# As process 1, tini passes on signals and collects the processes that jobs leave behind.
RUN printf '#!/bin/sh\n[ $$ != 1 ] || exec tini -- "${@:-bash}"\nexec "${@:-bash}"\n' > /entrypoint.sh && chmod 755 /entrypoint.sh
ENV HOME=/home/nats XDG_CONFIG_HOME=/home/nats/.config
# Kubernetes accepts only a number for `runAsNonRoot`.
USER 1000
WORKDIR /home/nats
ENTRYPOINT ["/entrypoint.sh"]
CMD ["bash"]
