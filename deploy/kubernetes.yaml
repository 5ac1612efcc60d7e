# A three-zone cluster on Kubernetes 1.29 or newer. Each pod of the StatefulSet has a NATS server and a
# member, and is scheduled in a different availability zone.
#
# You need the image `tessera` (deploy/Dockerfile), a bucket, and a secret with the access keys:
#
#   kubectl create secret generic tessera --from-file=credentials.json \
#     --from-literal=s3-access-key=… --from-literal=s3-secret-key=…

# Clients connect to the gateways through this service, at http://tessera:8453.
apiVersion: v1
kind: Service
metadata:
  name: tessera
spec:
  selector: { app: tessera-gateway }
  ports: [{ name: api, port: 8453 }]
---
# This headless service gives the pods DNS names, so that they find each other before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: tessera-zones
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app: tessera }
  ports: [{ name: api, port: 8453 }, { name: nats, port: 4222 }, { name: routes, port: 6222 }]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: tessera
spec:
  maxUnavailable: 1
  selector: { matchLabels: { app: tessera } }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: tessera
spec:
  serviceName: tessera-zones
  replicas: 3
  # The pods start together, because none becomes ready without a quorum. Updates still replace one at a time.
  podManagementPolicy: Parallel
  # This gives shards time to move back before the next pod is stopped.
  minReadySeconds: 15
  selector: { matchLabels: { app: tessera } }
  template:
    metadata:
      labels: { app: tessera }
    spec:
      # Service links would set TESSERA_PORT to a URL, which is not a valid port.
      enableServiceLinks: false
      terminationGracePeriodSeconds: 60
      securityContext: { runAsUser: 1000, runAsGroup: 1000, fsGroup: 1000 }
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          labelSelector: { matchLabels: { app: tessera } }
      initContainers:
        # restartPolicy makes this a sidecar, which starts before the member and stops after it.
        - name: nats
          image: nats:2.15-alpine
          restartPolicy: Always
          args: [-c, /etc/nats/nats-server.conf]
          env:
            - { name: NATS_ZONE, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: NATS_ZONE_TAG, value: "zone:$(NATS_ZONE)" }
            - name: NATS_ROUTES
              value: >-
                [nats://tessera-0.tessera-zones:6222, nats://tessera-1.tessera-zones:6222,
                nats://tessera-2.tessera-zones:6222]
            - { name: NATS_STORE, value: /streams }
          # JetStream is off while it recovers its streams, which may take 15 minutes.
          startupProbe:
            httpGet: { path: "/healthz?js-enabled-only=true", port: 8222 }
            periodSeconds: 2
            failureThreshold: 450
          readinessProbe: { httpGet: { path: /healthz, port: 8222 }, periodSeconds: 2 }
          # After its disk was full, JetStream or single streams stay off until the server is started again.
          livenessProbe:
            exec:
              command:
                - sh
                - -c
                - >-
                  wget -T 5 -qO /dev/null 'http://127.0.0.1:8222/healthz?js-enabled-only=true' &&
                  ! { printf 'GET /healthz HTTP/1.0\r\n\r\n'; sleep 1; } | nc -w 3 127.0.0.1 8222 | grep -q 'write error'
            periodSeconds: 10
            timeoutSeconds: 10
          resources: { requests: { cpu: "1", memory: 1Gi }, limits: { memory: 2Gi } }
          volumeMounts:
            - { name: streams, mountPath: /streams }
            - { name: nats, mountPath: /etc/nats }
      containers:
        - name: member
          image: tessera
          env:
            - name: TESSERA_NATS
              value: tessera-0.tessera-zones:4222,tessera-1.tessera-zones:4222,tessera-2.tessera-zones:4222
            - { name: TESSERA_ZONE, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: TESSERA_MEMBER, value: $(TESSERA_ZONE) }
            - { name: TESSERA_MEMBER_URL, value: "http://$(TESSERA_ZONE).tessera-zones:8453" }
            - { name: TESSERA_DATA, value: /data/member }
            - { name: TESSERA_CREDENTIALS_FILE, value: /etc/tessera/credentials.json }
            # The bucket is in Amazon S3, in this region. For another store, also set TESSERA_S3_ENDPOINT.
            - { name: TESSERA_BUCKET, value: tessera }
            - { name: TESSERA_REGION, value: us-east-1 }
            - name: TESSERA_S3_ACCESS_KEY
              valueFrom: { secretKeyRef: { name: tessera, key: s3-access-key } }
            - name: TESSERA_S3_SECRET_KEY
              valueFrom: { secretKeyRef: { name: tessera, key: s3-secret-key } }
            # If you change the memory limit below, change these sizes in proportion.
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
        - name: nats
          configMap: { name: tessera-nats }
        - name: keys
          secret:
            { secretName: tessera, items: [{ key: credentials.json, path: credentials.json }] }
  volumeClaimTemplates:
    # NATS has its own volume, so that spill files and cached objects cannot fill the disk of the write-ahead log.
    - metadata: { name: streams }
      spec:
        accessModes: [ReadWriteOnce]
        # This must exceed max_file in nats-server.conf, which does not count the Raft logs.
        resources: { requests: { storage: 96Gi } }
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 64Gi } }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: tessera-gateway
spec:
  maxUnavailable: 1
  selector: { matchLabels: { app: tessera-gateway } }
---
# Gateways route requests to healthy members. They are stateless, so you can run any number.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: tessera-gateway
spec:
  replicas: 3
  selector: { matchLabels: { app: tessera-gateway } }
  template:
    metadata:
      labels: { app: tessera-gateway }
    spec:
      enableServiceLinks: false
      securityContext: { runAsUser: 1000, runAsGroup: 1000 }
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: { matchLabels: { app: tessera-gateway } }
      containers:
        - name: gateway
          image: tessera
          # No zone is set, because a pod cannot tell which of the three NATS servers is nearest.
          env:
            - name: TESSERA_NATS
              value: tessera-0.tessera-zones:4222,tessera-1.tessera-zones:4222,tessera-2.tessera-zones:4222
            - { name: TESSERA_ROLE, value: gateway }
          ports: [{ name: api, containerPort: 8453 }]
          # The pod keeps receiving connections until its removal from the service has propagated.
          lifecycle: { preStop: { exec: { command: [sleep, "5"] } } }
          readinessProbe: { httpGet: { path: /ready, port: api }, periodSeconds: 2 }
          livenessProbe:
            { httpGet: { path: /health, port: api }, periodSeconds: 10, timeoutSeconds: 5 }
          resources: { requests: { cpu: 500m, memory: 512Mi }, limits: { memory: 1Gi } }
---
# Workers run the members' large queries and compactions. They are stateless, so you can scale them with the load.
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: tessera-worker
spec:
  scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: tessera-worker }
  minReplicas: 1
  maxReplicas: 8
  metrics:
    - type: Resource
      resource: { name: cpu, target: { type: Utilization, averageUtilization: 60 } }
    # The default rules of prometheus-adapter give this name to the rate of tessera_work_waiting_seconds_total.
    # Remove it if you have no adapter, because Kubernetes does not scale down while a metric is missing.
    - type: Pods
      pods:
        metric: { name: tessera_work_waiting }
        target: { type: AverageValue, averageValue: 500m }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: tessera-worker
spec:
  selector: { matchLabels: { app: tessera-worker } }
  template:
    metadata:
      labels: { app: tessera-worker }
    spec:
      enableServiceLinks: false
      securityContext: { runAsUser: 1000, runAsGroup: 1000, fsGroup: 1000 }
      containers:
        - name: worker
          image: tessera
          env:
            - name: TESSERA_NATS
              value: tessera-0.tessera-zones:4222,tessera-1.tessera-zones:4222,tessera-2.tessera-zones:4222
            - { name: TESSERA_ROLE, value: worker }
            - { name: TESSERA_ZONE, value: tessera-0 }
            - { name: TESSERA_MEMBER, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: POD_IP, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
            - { name: TESSERA_MEMBER_URL, value: "http://$(POD_IP):8453" }
            - { name: TESSERA_DATA, value: /data/worker }
            - { name: TESSERA_CREDENTIALS_FILE, value: /etc/tessera/credentials.json }
            - { name: TESSERA_BUCKET, value: tessera }
            - { name: TESSERA_REGION, value: us-east-1 }
            - name: TESSERA_S3_ACCESS_KEY
              valueFrom: { secretKeyRef: { name: tessera, key: s3-access-key } }
            - name: TESSERA_S3_SECRET_KEY
              valueFrom: { secretKeyRef: { name: tessera, key: s3-secret-key } }
            - { name: TESSERA_QUERY_MEMORY_LIMIT, value: 2G }
            - { name: TESSERA_OBJECT_CACHE_LIMIT, value: 4G }
            - { name: TESSERA_DISK_CACHE_LIMIT, value: 16G }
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
          emptyDir: { sizeLimit: 32Gi }
        - name: keys
          secret:
            { secretName: tessera, items: [{ key: credentials.json, path: credentials.json }] }
