# A single server in a container, for clients on this machine:
#
#   docker compose -f deploy/compose.single.yaml up --build --detach --wait
#   docker compose -f deploy/compose.single.yaml exec tessera cat /tmp/tessera.env
#
# The second command prints the address and the access key (docs/guides/containers.md). --wait uses the
# health check of the image. The server runs as the user `node`.
name: tessera-single

services:
  tessera:
    image: tessera
    build: { context: .., dockerfile: deploy/Dockerfile }
    init: true
    restart: unless-stopped
    ports: ["127.0.0.1:8453:8453"]
    environment:
      # These are passed on from your shell. If they are unset, the server generates a key and stores it in the volume.
      TESSERA_ACCESS_KEY:
      TESSERA_SECRET_KEY:
    volumes: ["data:/data"]
    # The server detects this limit, and sizes its memory store and caches to fit.
    mem_limit: 2g
    # This allows time to finish running requests and to wait for --backup-stop-timeout.
    stop_grace_period: 40s
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    logging: { driver: local }

volumes:
  data:
