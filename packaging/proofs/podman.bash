# shellcheck shell=bash disable=SC2034,SC2154
# A podman of one bats file: its store, settings, socket and network namespace are the file's own, so the machine's
# images, ports and firewall stay as they are. Nothing is pulled. Loaded after kit.bash.

# in_network COMMAND…: no descriptor of bats goes along, since containers outlive the command.
in_network() { nsenter "--net=/run/netns/$NETWORK" "$@" 3>&-; }

engine() { in_network podman "$@"; }

start_engine() {
  export ENGINE=$BATS_FILE_TMPDIR/engine NETWORK=queencell-proof-$$
  export CONTAINERS_CONF=$ENGINE/containers.conf CONTAINERS_STORAGE_CONF=$ENGINE/storage.conf
  export DOCKER_HOST=unix://$ENGINE/socket
  mkdir "$ENGINE"
  write_engine_settings
  ip netns add "$NETWORK"
  in_network ip link set lo up
  # A container that joins may change the bridge's MAC address, which cuts the others off from DNS until they hear of it.
  in_network tee /proc/sys/net/ipv4/conf/{all,default}/arp_notify <<<1 >/dev/null
  nsenter "--net=/run/netns/$NETWORK" podman system service --time 0 "$DOCKER_HOST" &>"$ENGINE/service.log" 3>&- &
  echo $! >"$ENGINE/service.pid"
  eventually 30 test -S "$ENGINE/socket"
  run_health_checks &>/dev/null 3>&- &
  echo $! >"$ENGINE/health.pid"
}

# write_engine_settings: crun refuses hybrid control groups, and podman's own limits may exceed the machine's.
write_engine_settings() {
  cat >"$CONTAINERS_CONF" <<END
[containers]
default_ulimits = ["nofile=$(ulimit -Hn):$(ulimit -Hn)", "nproc=4096:4096"]
log_driver = "k8s-file"
[engine]
runtime = "runc"
cgroup_manager = "cgroupfs"
events_logger = "file"
lock_type = "file"
exit_command_delay = 5
tmp_dir = "$ENGINE/tmp"
compat_api_enforce_docker_hub = false
[network]
network_backend = "netavark"
network_config_dir = "$ENGINE/networks"
END
  printf '[storage]\ndriver = "overlay"\ngraphroot = "%s"\nrunroot = "%s"\n' "$ENGINE/store" "$ENGINE/run" >"$CONTAINERS_STORAGE_CONF"
}

# run_health_checks: podman leaves them to systemd, which this engine does without.
run_health_checks() {
  local container
  while [[ ! -e $ENGINE/stopping ]]; do
    for container in $(engine ps -q --filter health=starting --filter health=unhealthy); do engine healthcheck run "$container" || true; done
    sleep 2
  done
}

stop_engine() {
  if [[ ! -e $ENGINE/health.pid ]]; then return 0; fi
  touch "$ENGINE/stopping"
  eventually 60 gone "$(<"$ENGINE/health.pid")"
  remove_containers
  kill "$(<"$ENGINE/service.pid")"
  eventually 30 gone "$(<"$ENGINE/service.pid")"
  if mountpoint -q "$ENGINE/store/overlay"; then umount "$ENGINE/store/overlay"; fi
  ip netns delete "$NETWORK"
}

# remove_containers: with their volumes and networks.
remove_containers() {
  engine rm --all --force --time 0 >/dev/null
  engine volume rm --all >/dev/null
  engine network prune --force >/dev/null
}

# load_image ARCHIVE NAME
load_image() { engine tag "$(engine load -q -i "$1" | sed -n 's/^Loaded image[^:]*: //p')" "$2"; }

# make_postgres_image NAME: Debian's PostgreSQL behind what compose.yaml uses of the official image: its user, volume,
# stop signal and variables, trust on the local socket, and a password from the network.
make_postgres_image() {
  local root=$ENGINE/postgres release=17
  mmdebstrap --quiet --variant=extract "--include=postgresql-$release,bash,dash,coreutils,base-files,libc-bin" trixie "$root" 3>&-
  echo 'postgres:x:999:999::/var/lib/postgresql:/bin/bash' >>"$root/etc/passwd"
  echo 'postgres:x:999:' >>"$root/etc/group"
  install -d -o 999 -g 999 "$root"/var/{lib,run}/postgresql
  install /dev/stdin "$root/usr/bin/entrypoint" <<'END'
#!/bin/bash -e
if [[ ! -s $PGDATA/PG_VERSION ]]; then
  initdb -U "$POSTGRES_USER" -E UTF8 --auth-local trust --auth-host scram-sha-256 --pwfile <(echo "$POSTGRES_PASSWORD")
  postgres --single postgres <<<"CREATE DATABASE $POSTGRES_USER"
  echo 'host all all all scram-sha-256' >>"$PGDATA/pg_hba.conf"
  echo "listen_addresses = '*'" >>"$PGDATA/postgresql.conf"
fi
exec "$@"
END
  tar -C "$root" -cf "$root.tar" .
  engine import -q -c 'ENTRYPOINT ["/usr/bin/entrypoint"]' -c 'STOPSIGNAL SIGINT' -c 'VOLUME /var/lib/postgresql' -c 'ENV LANG=C.UTF-8' \
    -c "ENV PGDATA=/var/lib/postgresql/$release/docker" -c "ENV PATH=/usr/lib/postgresql/$release/bin:/usr/bin" "$root.tar" "$1"
  rm -rf "$root" "$root.tar"
}
