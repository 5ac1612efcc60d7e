# A single server in a container, for clients on this machine:
#
#   docker compose -f deploy/compose.single.yaml up --build --detach --wait
#   docker compose -f deploy/compose.single.yaml exec tessera cat /tmp/tessera.env
#
# The second line tells the address and the access key (docs/guides/containers.md). The image has the
# health check that --wait waits for, and runs as the user `node`.
name: tessera-single

services:
  tessera:
    image: tessera
    build: { context: .., dockerfile: deploy/Dockerfile }
    init: true
    restart: unless-stopped
    ports: ["127.0.0.1:8453:8453"]
    environment:
      # As the shell has them; without them the server makes a key, and keeps it in the volume.
      TESSERA_ACCESS_KEY:
      TESSERA_SECRET_KEY:
    volumes: ["data:/data"]
    # The server divides it among its parts.
    mem_limit: 2g
    # Enough to finish running requests, and to wait for --backup-stop-timeout.
    stop_grace_period: 40s
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    logging: { driver: local }

volumes:
  data:
