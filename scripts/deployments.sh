#!/bin/bash
# Runs what deploy/ ships, as root on Debian, without a registry of images and in some ten minutes:
# the image of deploy/Dockerfile, and deploy/tessera.service and nats-check.timer under a systemd of
# its own. Ports 18453, 4222 and 8222 have to be free.
#
#     scripts/deployments.sh
#
# Debian's packages make the image that deploy/Dockerfile begins with, and npm brings its Node.
set -euo pipefail
cd "$(dirname "$0")/.."
checkout=$PWD
folder=$(mktemp -d)
export BUILDAH_ISOLATION=chroot STORAGE_DRIVER=vfs DEBIAN_FRONTEND=noninteractive
port=18453
container=
# The background job that is running, if any.
job=

# Prints the ids of all processes below one, parents first.
descendants() {
  for child in $(pgrep -P "$1"); do
    echo "$child"
    descendants "$child"
  done
}

end() {
  if [ -n "$job" ]; then
    { descendants "$job"; echo "$job"; } | xargs kill 2> "$folder/kill" || true
    wait "$job" || true
  fi
  [ -z "$container" ] || buildah rm "$container" > "$folder/rm" || true
  rm -rf "$folder"
}
trap end EXIT

ready() {
  for _ in $(seq 120); do
    curl -sf "http://127.0.0.1:$port/ready" > "$folder/ready" && return
    sleep 1
  done
  echo "$1 does not get ready"
  exit 1
}

apt-get install -y -qq buildah debootstrap systemd-container > "$folder/apt"

echo "base: Debian with Node 26, npm and systemd"
root=$folder/root
debootstrap --variant=minbase --include=ca-certificates,systemd,systemd-sysv,dbus,curl,nats-server \
  bookworm "$root" http://deb.debian.org/debian > "$folder/debootstrap"
npm install --silent --no-save --no-audit --prefix "$folder/node" "node-linux-$(node -p process.arch)@26" npm@11
cp "$folder"/node/node_modules/node-linux-*/bin/node "$root/usr/bin/node"
mkdir -p "$root/usr/lib/node_modules"
cp -r "$folder/node/node_modules/npm" "$root/usr/lib/node_modules/"
ln -s ../lib/node_modules/npm/bin/npm-cli.js "$root/usr/bin/npm"
chroot "$root" useradd --create-home --uid 1000 node
# Packages come in the same way as on this machine.
for file in /etc/resolv.conf /etc/hosts /etc/ssl/certs/ca-certificates.crt; do cp "$file" "$root$file"; done
[ ! -f ~/.npmrc ] || cp ~/.npmrc "$root/root/"
base=$(buildah from scratch)
buildah add -q "$base" "$root" / > "$folder/add"
buildah config --env NODE_EXTRA_CA_CERTS=/etc/ssl/certs/ca-certificates.crt "$base"
buildah commit -q "$base" docker.io/library/node:26-slim > "$folder/commit"
buildah rm "$base" > "$folder/rm"

echo "image: built, started, healthy, stopped"
git clone -q "$checkout" "$folder/source"
buildah bud --format docker --ignorefile deploy/Dockerfile.dockerignore -t tessera-tried \
  -f deploy/Dockerfile "$folder/source" > "$folder/build" 2>&1 || { tail "$folder/build"; exit 1; }
container=$(buildah from --pull-never localhost/tessera-tried)
run() { buildah run --user node --env TESSERA_PORT=$port "$container" -- "$@"; }
run tessera serve > "$folder/serve" 2>&1 &
job=$!
ready "the image"
run tessera query --endpoint "http://127.0.0.1:$port" 'SELECT 1' > "$folder/query"
for pid in $(descendants "$job"); do
  if [[ $(ps -o args= -p "$pid") == node\ *tessera\ serve ]]; then kill "$pid"; fi
done
wait "$job"
job=
grep -q '"msg":"stopped"' "$folder/serve"

echo "service: started by systemd, restarted, stopped"
mkdir -p "$root/opt/tessera" "$root/etc/tessera"
cp -r "$(buildah mount "$container")"/usr/lib/node_modules/tessera-db/. "$root/opt/tessera/"
echo "TESSERA_PORT=$port" > "$root/etc/tessera/tessera.env"
cp deploy/tessera.service deploy/nats-check.* "$root/etc/systemd/system/"
printf 'listen: 127.0.0.1:4222\nhttp: 127.0.0.1:8222\njetstream { store_dir: /var/lib/nats }\n' \
  > "$root/etc/nats-server.conf"
chroot "$root" install -d -o nats /var/lib/nats
chroot "$root" systemctl -q enable tessera nats-server nats-check.timer
systemd-nspawn -D "$root" -b --register=no --keep-unit > "$folder/boot" 2>&1 &
job=$!
ready "the service"
inside=$(pgrep -P "$job" | head -1)
nsenter -t "$inside" -a systemctl restart tessera
ready "the restarted service"
nsenter -t "$inside" -a systemctl stop tessera
nsenter -t "$inside" -a journalctl -u tessera -o cat | tail -4 | grep -q Stopped

echo "NATS: left alone while it may be recovering, and started again when it hangs later"
nats() { nsenter -t "$inside" -a systemctl show -P MainPID nats-server; }
check() { nsenter -t "$inside" -a systemctl start nats-check.service; }
nsenter -t "$inside" -a systemctl stop nats-check.timer nats-check.service
nsenter -t "$inside" -a systemctl restart nats-server
hanging=$(nats)
nsenter -t "$inside" -a systemctl kill -s STOP nats-server
check
[ "$(nats)" = "$hanging" ]
nsenter -t "$inside" -a systemctl kill -s CONT nats-server
curl -sf --retry 30 --retry-delay 1 --retry-all-errors http://127.0.0.1:8222/healthz > "$folder/healthz"
check
nsenter -t "$inside" -a systemctl kill -s STOP nats-server
nsenter -t "$inside" -a systemctl start nats-check.timer
for _ in $(seq 240); do [ "$(nats)" -gt "$hanging" ] && break; sleep 1; done
[ "$(nats)" -gt "$hanging" ]
echo "all of it runs"
