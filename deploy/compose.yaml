# A demonstration of a three-zone cluster, in containers on one machine:
#
#   echo '{"keys":[{"accessKeyId":"TSRADEV","secretAccessKey":"choose-one"}]}' > deploy/credentials.json
#   docker compose -f deploy/compose.yaml up --build
#
# Clients connect to a gateway at http://127.0.0.1:8453 or 8454. This setup does not survive the loss of its
# machine. In production, use three real zones (docs/guides/cluster.md), and give NATS a dedicated disk.
#
# To scale ingestion and queries separately:
#
#   docker compose -f deploy/compose.yaml --env-file deploy/roles.env up --build --scale query-a=2
name: tessera

x-nats: &nats
  image: nats:2.15-alpine
  logging: { driver: local }
  command: [-c, /etc/nats/nats-server.conf]
  # An init process reaps the children of the health check, and forwards signals to the server.
  init: true
  restart: unless-stopped
  # The check stops a server that cannot recover by itself, and Docker restarts it. A server that has just
  # started gets 15 minutes to recover its streams.
  healthcheck:
    test: [CMD, sh, /etc/nats/nats-check.sh, "1", kill, "1"]
    interval: 15s
    timeout: 45s
    start_period: 15m

x-nats-files:
  - &nats-configuration ./nats-server.conf:/etc/nats/nats-server.conf:ro
  - &nats-check ./nats-check.sh:/etc/nats/nats-check.sh:ro

x-nats-settings: &nats-settings
  NATS_ROUTES: "[nats://nats-a:6222, nats://nats-b:6222, nats://nats-c:6222]"
  NATS_STORE: /data

x-member: &member
  image: tessera
  logging: { driver: local }
  build: { context: .., dockerfile: deploy/Dockerfile }
  init: true
  restart: unless-stopped
  stop_grace_period: 40s
  depends_on:
    bucket: { condition: service_completed_successfully }

# This kind of process has no volume and is named after its address, so its service can have several replicas.
x-scaled-member: &scaled-member
  <<: *member
  profiles: [roles]
  entrypoint: [sh, -c, 'TESSERA_MEMBER_URL="http://$$(hostname -i):8453" exec tessera serve']
  volumes: [./credentials.json:/etc/tessera/credentials.json:ro]

x-member-settings: &member-settings
  TESSERA_ROLE: ${MEMBER_ROLE:-all}
  TESSERA_NATS: nats-a:4222,nats-b:4222,nats-c:4222
  TESSERA_BUCKET: tessera
  TESSERA_S3_ENDPOINT: http://store:8333
  TESSERA_S3_ACCESS_KEY: any
  TESSERA_S3_SECRET_KEY: any
  TESSERA_CREDENTIALS_FILE: /etc/tessera/credentials.json
  # Three members share the memory of the machine.
  TESSERA_MEMORY_STORE_LIMIT: ${MEMORY_STORE_LIMIT:-16%}
  TESSERA_QUERY_MEMORY_LIMIT: ${QUERY_MEMORY_LIMIT:-8%}
  TESSERA_OBJECT_CACHE_LIMIT: 3%
  # They also share its disk with NATS, which refuses all writes when the disk is full.
  TESSERA_DISK_CACHE_LIMIT: 4G
  TESSERA_SPILL_LIMIT: 4G

x-gateway: &gateway
  image: tessera
  logging: { driver: local }
  build: { context: .., dockerfile: deploy/Dockerfile }
  init: true
  restart: unless-stopped
  stop_grace_period: 15s

x-gateway-settings: &gateway-settings
  TESSERA_ROLE: gateway
  TESSERA_NATS: nats-a:4222,nats-b:4222,nats-c:4222

services:
  nats-a:
    <<: *nats
    environment: { <<: *nats-settings, NATS_ZONE: a, NATS_ZONE_TAG: "zone:a" }
    volumes: [*nats-configuration, *nats-check, nats-a:/data]
  nats-b:
    <<: *nats
    environment: { <<: *nats-settings, NATS_ZONE: b, NATS_ZONE_TAG: "zone:b" }
    volumes: [*nats-configuration, *nats-check, nats-b:/data]
  nats-c:
    <<: *nats
    environment: { <<: *nats-settings, NATS_ZONE: c, NATS_ZONE_TAG: "zone:c" }
    volumes: [*nats-configuration, *nats-check, nats-c:/data]

  # Any S3-compatible store works. This one has no authentication, so its port is not published.
  store:
    image: chrislusf/seaweedfs:3.97
    logging: { driver: local }
    command: [server, -dir=/data, -s3]
    restart: unless-stopped
    volumes: [store:/data]
  bucket:
    image: tessera
    build: { context: .., dockerfile: deploy/Dockerfile }
    restart: on-failure
    entrypoint: [node, --input-type=module, -e]
    command:
      - |
        const { ok, status } = await fetch('http://store:8333/tessera', { method: 'PUT' });
        // 409: it is there since an earlier start.
        if (!ok && status !== 409) throw new Error('the bucket could not be made: ' + status);

  member-a:
    <<: *member
    environment:
      <<: *member-settings
      TESSERA_ZONE: a
      TESSERA_MEMBER: member-a
      TESSERA_MEMBER_URL: http://member-a:8453
    volumes: [./credentials.json:/etc/tessera/credentials.json:ro, member-a:/data]
  member-b:
    <<: *member
    environment:
      <<: *member-settings
      TESSERA_ZONE: b
      TESSERA_MEMBER: member-b
      TESSERA_MEMBER_URL: http://member-b:8453
    volumes: [./credentials.json:/etc/tessera/credentials.json:ro, member-b:/data]
  member-c:
    <<: *member
    environment:
      <<: *member-settings
      TESSERA_ZONE: c
      TESSERA_MEMBER: member-c
      TESSERA_MEMBER_URL: http://member-c:8453
    volumes: [./credentials.json:/etc/tessera/credentials.json:ro, member-c:/data]

  # These services run only with roles.env. Query members own no shards. Ingest members add to the three above.
  query-a:
    <<: *scaled-member
    environment: { <<: *member-settings, TESSERA_ROLE: query, TESSERA_ZONE: a }
  query-b:
    <<: *scaled-member
    environment: { <<: *member-settings, TESSERA_ROLE: query, TESSERA_ZONE: b }
  query-c:
    <<: *scaled-member
    environment: { <<: *member-settings, TESSERA_ROLE: query, TESSERA_ZONE: c }
  ingest-a:
    <<: *scaled-member
    scale: 0
    environment: { <<: *member-settings, TESSERA_ROLE: ingest, TESSERA_ZONE: a }
  ingest-b:
    <<: *scaled-member
    scale: 0
    environment: { <<: *member-settings, TESSERA_ROLE: ingest, TESSERA_ZONE: b }
  ingest-c:
    <<: *scaled-member
    scale: 0
    environment: { <<: *member-settings, TESSERA_ROLE: ingest, TESSERA_ZONE: c }

  gateway-a:
    <<: *gateway
    environment: { <<: *gateway-settings, TESSERA_ZONE: a }
    ports: ["127.0.0.1:8453:8453"]
  gateway-b:
    <<: *gateway
    environment: { <<: *gateway-settings, TESSERA_ZONE: b }
    ports: ["127.0.0.1:8454:8453"]

  # A worker reads older rows for the members' queries. You can run any number, each with a unique name.
  worker:
    <<: *member
    environment:
      <<: *member-settings
      TESSERA_ROLE: worker
      TESSERA_ZONE: a
      TESSERA_MEMBER: worker
      TESSERA_MEMBER_URL: http://worker:8453
    volumes: [./credentials.json:/etc/tessera/credentials.json:ro, worker:/data]

volumes: { nats-a, nats-b, nats-c, store, member-a, member-b, member-c, worker }
