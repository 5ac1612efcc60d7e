# Separates ingestion from queries in the cluster of kubernetes.yaml (docs/guides/containers.md), when the
# kustomization.yaml beside it has the line
#
#   components: [roles]        or, with TLS and in this order:  components: [roles, tls]
#
# The three members beside the NATS servers become ingest members. members.yaml has the members that scale.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources: [members.yaml]
patches:
  - target: { kind: StatefulSet, name: tessera }
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: { name: TESSERA_ROLE, value: ingest }
