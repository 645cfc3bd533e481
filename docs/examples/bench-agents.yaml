# Agents for `nats bench --agents`. The Dockerfile builds their image from the files of `npm run package`.
# Set the image and NATS_URL below, then:
#
#   kubectl create secret generic nats-bench --from-file=user.creds=bench.creds
#   kubectl apply --filename bench-agents.yaml
apiVersion: apps/v1
kind: Deployment
metadata:
  name: nats-bench-agent
spec:
  replicas: 3
  # After an update, no benchmark finds agents of two versions.
  strategy: { type: Recreate }
  selector:
    matchLabels: { app.kubernetes.io/name: nats-bench-agent }
  template:
    metadata:
      labels: { app.kubernetes.io/name: nats-bench-agent }
    spec:
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        fsGroup: 1000
        seccompProfile: { type: RuntimeDefault }
      # Agents on the same node would share its CPUs and its network link.
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app.kubernetes.io/name: nats-bench-agent }
      containers:
        - name: agent
          # Build it from the Dockerfile, with the version of `nats` that starts the benchmarks.
          image: registry.example.com/nats:VERSION
          # Each agent has the name of its pod.
          args: [nats, bench, agent]
          env:
            - { name: NATS_URL, value: "nats://nats:4222" }
            - { name: NATS_CREDS, value: /credentials/user.creds }
          # There is no CPU limit, because throttling would be measured as latency.
          resources:
            requests: { cpu: "2", memory: 1Gi }
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: credentials, mountPath: /credentials, readOnly: true }
      volumes:
        - name: credentials
          secret: { secretName: nats-bench, defaultMode: 288 } # 0440
