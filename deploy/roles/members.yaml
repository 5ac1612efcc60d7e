# Query members, and further ingest members, for each of the three zones. Their rows are in NATS and in the
# bucket, so they need no volume, and each Deployment scales on its own:
#
#   kubectl scale deployment --selector role=query --replicas 2
#   kubectl scale deployment --selector role=ingest --replicas 1
apiVersion: v1
kind: List
items:
  - apiVersion: policy/v1
    kind: PodDisruptionBudget
    metadata: { name: tessera-member }
    spec:
      maxUnavailable: 1
      selector: { matchLabels: { app: tessera-member } }
  - apiVersion: apps/v1
    kind: Deployment
    metadata: { name: tessera-query-0, labels: { role: query } }
    spec:
      replicas: 1
      minReadySeconds: 15
      selector: { matchLabels: &query-0 { app: tessera-member, role: query, zone: tessera-0 } }
      template:
        metadata: { labels: *query-0 }
        spec: &pod # The pod runs in the same availability zone as its NATS server.
          affinity: &zone-0
            podAffinity:
              requiredDuringSchedulingIgnoredDuringExecution:
                - topologyKey: topology.kubernetes.io/zone
                  labelSelector: { matchLabels: { statefulset.kubernetes.io/pod-name: tessera-0 } }
          enableServiceLinks: false
          terminationGracePeriodSeconds: 60
          securityContext: { runAsUser: 1000, runAsGroup: 1000, fsGroup: 1000 }
          containers:
            - name: member
              image: tessera
              env:
                - name: TESSERA_NATS
                  value: tessera-0.tessera-zones:4222,tessera-1.tessera-zones:4222,tessera-2.tessera-zones:4222
                - name: TESSERA_ROLE
                  valueFrom: { fieldRef: { fieldPath: "metadata.labels['role']" } }
                - name: TESSERA_ZONE
                  valueFrom: { fieldRef: { fieldPath: "metadata.labels['zone']" } }
                - { name: TESSERA_MEMBER, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
                - { name: POD_IP, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
                - { name: TESSERA_MEMBER_URL, value: "http://$(POD_IP):8453" }
                - { name: TESSERA_DATA, value: /data/member }
                # From here on, the settings are those of the members in kubernetes.yaml.
                - { name: TESSERA_CREDENTIALS_FILE, value: /etc/tessera/credentials.json }
                - { name: TESSERA_BUCKET, value: tessera }
                - { name: TESSERA_REGION, value: us-east-1 }
                - name: TESSERA_S3_ACCESS_KEY
                  valueFrom: { secretKeyRef: { name: tessera, key: s3-access-key } }
                - name: TESSERA_S3_SECRET_KEY
                  valueFrom: { secretKeyRef: { name: tessera, key: s3-secret-key } }
                - { name: TESSERA_MEMORY_STORE_LIMIT, value: 4G }
                - { name: TESSERA_QUERY_MEMORY_LIMIT, value: 2G }
                - { name: TESSERA_OBJECT_CACHE_LIMIT, value: 512M }
                - { name: TESSERA_DISK_CACHE_LIMIT, value: 32G }
              ports: [{ name: api, containerPort: 8453 }]
              readinessProbe: { httpGet: { path: /ready, port: api }, periodSeconds: 2 }
              livenessProbe:
                { httpGet: { path: /health, port: api }, periodSeconds: 10, timeoutSeconds: 5 }
              resources: { requests: { cpu: "2", memory: 8Gi }, limits: { memory: 8Gi } }
              volumeMounts:
                - { name: data, mountPath: /data }
                - { name: keys, mountPath: /etc/tessera }
          volumes:
            - name: data
              emptyDir: { sizeLimit: 64Gi }
            - name: keys
              secret:
                { secretName: tessera, items: [{ key: credentials.json, path: credentials.json }] }
  - apiVersion: apps/v1
    kind: Deployment
    metadata: { name: tessera-query-1, labels: { role: query } }
    spec:
      replicas: 1
      minReadySeconds: 15
      selector: { matchLabels: &query-1 { app: tessera-member, role: query, zone: tessera-1 } }
      template:
        metadata: { labels: *query-1 }
        spec:
          <<: *pod
          affinity: &zone-1
            podAffinity:
              requiredDuringSchedulingIgnoredDuringExecution:
                - topologyKey: topology.kubernetes.io/zone
                  labelSelector: { matchLabels: { statefulset.kubernetes.io/pod-name: tessera-1 } }
  - apiVersion: apps/v1
    kind: Deployment
    metadata: { name: tessera-query-2, labels: { role: query } }
    spec:
      replicas: 1
      minReadySeconds: 15
      selector: { matchLabels: &query-2 { app: tessera-member, role: query, zone: tessera-2 } }
      template:
        metadata: { labels: *query-2 }
        spec:
          <<: *pod
          affinity: &zone-2
            podAffinity:
              requiredDuringSchedulingIgnoredDuringExecution:
                - topologyKey: topology.kubernetes.io/zone
                  labelSelector: { matchLabels: { statefulset.kubernetes.io/pod-name: tessera-2 } }
  - apiVersion: apps/v1
    kind: Deployment
    metadata: { name: tessera-ingest-0, labels: { role: ingest } }
    spec:
      replicas: 0
      minReadySeconds: 15
      selector: { matchLabels: &ingest-0 { app: tessera-member, role: ingest, zone: tessera-0 } }
      template:
        metadata: { labels: *ingest-0 }
        spec: { <<: *pod, affinity: *zone-0 }
  - apiVersion: apps/v1
    kind: Deployment
    metadata: { name: tessera-ingest-1, labels: { role: ingest } }
    spec:
      replicas: 0
      minReadySeconds: 15
      selector: { matchLabels: &ingest-1 { app: tessera-member, role: ingest, zone: tessera-1 } }
      template:
        metadata: { labels: *ingest-1 }
        spec: { <<: *pod, affinity: *zone-1 }
  - apiVersion: apps/v1
    kind: Deployment
    metadata: { name: tessera-ingest-2, labels: { role: ingest } }
    spec:
      replicas: 0
      minReadySeconds: 15
      selector: { matchLabels: &ingest-2 { app: tessera-member, role: ingest, zone: tessera-2 } }
      template:
        metadata: { labels: *ingest-2 }
        spec: { <<: *pod, affinity: *zone-2 }
