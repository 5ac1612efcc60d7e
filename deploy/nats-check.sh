#!/bin/sh
# Checks the NATS server of this machine or container, and restarts it if it does not heal by itself:
#
#   nats-check.sh PID COMMAND…      PID is the server's process, and COMMAND restarts it
#
# After a full disk, JetStream or single streams stay off until the server is restarted. JetStream is
# also off while a server recovers its streams at startup, and a restart would begin that again. So a
# process is restarted only once its JetStream has been on, or after 15 minutes, as in NATS's Helm chart.
#
# It exits with 0 if the server is healthy, and with 1 otherwise. It needs curl, or BusyBox's nc.
set -eu
monitor=${NATS_MONITOR:-127.0.0.1:8222}
recovery_seconds=${NATS_RECOVERY_SECONDS:-900}
# The state is kept in memory, because the disk may be full.
state=${NATS_CHECK_STATE:-/dev/shm/nats-check}
pid=$1
shift

# Prints the response with its headers. BusyBox's wget would not show the body of an error.
if command -v curl > /dev/null; then
  get() { curl -sim 5 "http://$monitor$1"; }
else
  get() { { printf 'GET %s HTTP/1.0\r\n\r\n' "$1"; sleep 1; } | timeout 5 nc "${monitor%:*}" "${monitor##*:}"; }
fi
uptime_seconds() { cut -d. -f1 /proc/uptime; }

# The state is a process, and the uptime until which it may recover. In a container every process has
# the same id, so its start time is included.
process=$pid-$(sed 's/.*) //' "/proc/$pid/stat" | cut -d' ' -f20)
known=
[ ! -s "$state" ] || read -r known deadline < "$state"
if [ "$known" != "$process" ]; then
  deadline=$(($(uptime_seconds) + recovery_seconds))
  echo "$process $deadline" > "$state"
fi

for try in 1 2 3; do
  if get '/healthz?js-enabled-only=true' | grep -q '^HTTP/1.. 200'; then
    deadline=0
    echo "$process $deadline" > "$state"
    get /healthz | grep -q 'write error' || exit 0
  elif [ "$(uptime_seconds)" -lt "$deadline" ]; then
    echo "JetStream is not on yet; NATS may still be recovering its streams"
    exit 1
  fi
  [ "$try" = 3 ] || sleep 3
done
echo "JetStream is off or cannot write; restarting NATS"
"$@"
exit 1
