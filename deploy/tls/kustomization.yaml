# Enables TLS (docs/guides/tls.md) for the cluster of kubernetes.yaml. Add this line to ../kustomization.yaml:
#
#   components: [tls]
#
# All processes share one certificate, from a secret with tls.crt, tls.key and ca.crt, as cert-manager creates
# it. It must cover the names that clients use, `tessera` for the members, and `*.tessera-zones` for the NATS
# servers. If the cluster is running without TLS, stop it first:
#   kubectl scale statefulset tessera --replicas 0
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target: { kind: StatefulSet }
    patch: |
      - op: replace
        path: /spec/template/spec/initContainers/0/args
        value: [-c, /etc/nats/nats-tls.conf]
      - op: add
        path: /spec/template/spec/initContainers/0/volumeMounts/-
        value: { name: tls, mountPath: /etc/tls }
      # The NATS server reloads its certificate on SIGHUP, which a background loop sends every hour.
      - op: add
        path: /spec/template/spec/initContainers/0/command
        value: [sh, -c, 'while sleep 3600; do kill -HUP 1; done & exec nats-server "$@"', nats-server]
  - target: { kind: Deployment, name: tessera-gateway }
    patch: |
      - { op: add, path: /spec/template/spec/volumes, value: [] }
      - { op: add, path: /spec/template/spec/containers/0/volumeMounts, value: [] }
  - target: { kind: Deployment|StatefulSet }
    patch: |
      - op: test
        path: /spec/template/spec/containers/0/env/0/name
        value: TESSERA_NATS
      - op: replace
        path: /spec/template/spec/containers/0/env/0/value
        value: tls://tessera-0.tessera-zones:4222,tessera-1.tessera-zones:4222,tessera-2.tessera-zones:4222
      - op: add
        path: /spec/template/spec/volumes/-
        value: { name: tls, secret: { secretName: tessera-tls } }
      - op: add
        path: /spec/template/spec/containers/0/volumeMounts/-
        value: { name: tls, mountPath: /etc/tls }
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: { name: TESSERA_TLS_CERT, value: /etc/tls/tls.crt }
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: { name: TESSERA_TLS_KEY, value: /etc/tls/tls.key }
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: { name: TESSERA_TLS_CA, value: /etc/tls/ca.crt }
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: { name: TESSERA_TLS_NAME, value: tessera }
      # Kubernetes probes do not verify the certificate.
      - op: add
        path: /spec/template/spec/containers/0/readinessProbe/httpGet/scheme
        value: HTTPS
      - op: add
        path: /spec/template/spec/containers/0/livenessProbe/httpGet/scheme
        value: HTTPS
