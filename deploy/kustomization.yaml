# Apply with `kubectl apply -k deploy`. kubernetes.yaml describes the resources and their prerequisites.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [kubernetes.yaml]
# components: [tls]     for TLS: tls/kustomization.yaml
# components: [roles]   for separate ingest and query members: roles/kustomization.yaml
configMapGenerator:
  - name: tessera-nats
    files: [nats-server.conf, nats-tls.conf]
