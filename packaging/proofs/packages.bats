#!/usr/bin/env bats
# The long proofs of the packages in target/dist, each in a file system of its own without a network. The
# file system is the image's first layer, a Debian of essential packages. See docs/contributors/testing.md.
# shellcheck disable=SC2016 # text for other shells: $ is meant literally

load ../../tests/scripts/kit
load ../../tests/scripts/cells

setup() {
  ((EUID == 0))
  kit_shell 'need_programs ip jq umoci unzip'
  open_folder
  DIST=$ROOT/packaging/target/dist SYSTEM=$FOLDER/system
  cd "$FOLDER" || return
  mkdir oci "$SYSTEM"
  tar -C oci -xf "$DIST"/*.image.tar
}

unpack_system() { tar -C "$SYSTEM" -xf "oci/$(jq -r '.[0].Layers[0]' oci/manifest.json)"; }

# inside [CHROOT-OPTION] < SCRIPT: mounts and processes end with the script.
inside() {
  cat >"$SYSTEM/proof"
  printf '127.0.0.1 localhost postgres state broker %s\n' "$HOSTNAME" >"$SYSTEM/etc/hosts"
  run unshare --net --ipc --pid --kill-child "--mount-proc=$SYSTEM/proc" bash -ec '
    ip link set lo up
    mount -t tmpfs tmpfs "$0/dev/shm"
    exec chroot "$@" "$0" env -i PATH=/usr/sbin:/usr/bin "QUEENCELL_PATIENCE=${QUEENCELL_PATIENCE:-1}" bash -e /proof' "$SYSTEM" "$@" 3>&-
  printf '%s\n' "$output"
}

@test "tarball: an ordinary user runs the main job with only Bash, coreutils and util-linux" {
  unpack_system
  kept=$(cat "$SYSTEM"/var/lib/dpkg/info/{bash,coreutils,util-linux}.list)$'\n'
  for program in "$SYSTEM"/usr/{,s}bin/*; do
    if [[ $kept != *"bin/${program##*/}"$'\n'* ]]; then rm "$program"; fi
  done
  ln -s bash "$SYSTEM/usr/bin/sh"
  mkdir "$SYSTEM/un packed"
  tar -C "$SYSTEM/un packed" --strip-components 1 -xf "$DIST"/*.tar.gz
  chown -R nobody "$SYSTEM/un packed"
  inside --userspec=nobody:nogroup <<'END'
cd '/un packed'
bin/vm-cell.sh try --rate 100 --seconds 10
bin/tenant.sh list
bin/report.sh .cell/points/try
bin/vm-cell.sh status
bin/vm-cell.sh down --purge
END
  exits 0
  has ' PASS '
  has '3 of 3 caches'
  lacks 'missing: '
}

@test "tarball: every link of its pages leads to a file that it has" {
  tar -C "$SYSTEM" --strip-components 1 -xf "$DIST"/*.tar.gz
  run grep -roP --include='*.md' '\]\(\K[^):#]+(?=[#)])' "$SYSTEM"
  has java-client.md
  for link in "${lines[@]}"; do
    page=${link%:*}
    if [[ ! -e ${page%/*}/${link##*:} ]]; then echo "${link#"$SYSTEM/"}"; fi
  done >broken
  diff /dev/null broken
}

@test "each package has a licence for every component of its SBOM" {
  mkdir tar image
  tar -C tar --strip-components 1 -xf "$DIST"/*.tar.gz
  dpkg-deb -x "$DIST"/*.deb deb
  tar -C image -xf "oci/$(jq -r '.[0].Layers[1]' oci/manifest.json)"
  for tree in tar {deb,image}/usr/lib/queencell; do
    cmp "$ROOT/LICENSE" "$tree/LICENSE"
    for part in $(jq -r '.components[] | select(.group != "dev.queencell") | if .group then "\(.name)-\(.version)" else .name end' "$tree/sbom.json"); do
      if [[ -z $(find "$tree/licenses/$part" -type f -size +0) ]]; then echo "$tree: $part"; fi
    done
  done >lacking
  diff /dev/null lacking
}

@test "deb: a message outlives upgrade, purge and another installation" {
  unpack_system
  cp "$DIST"/*.deb "$SYSTEM/first.deb"
  "$ROOT/packaging/build.sh" --trial --version 999 --out "$SYSTEM/next" deb
  (cd "$SYSTEM/tmp" && apt-get download -qq libstdc++6 libgcc-s1 gcc-12-base passwd libsemanage2 libsemanage-common libsepol2)
  inside <<'END'
export QUEENCELL_AOT=0
dpkg -i /tmp/*.deb >/dev/null
dpkg -i /first.deb
source /usr/lib/queencell/tools/lib/say.sh
source /usr/lib/queencell/tools/lib/ports.sh
echo '# my own line' >>/etc/queencell/default.env
queencell up >/dev/null
dpkg -i /next/*.deb
grep 'my own line' /etc/queencell/default.env
http POST 6632 /api/v1/push "Authorization: Bearer $(</var/lib/queencell/default/secrets/broker-token)" '{"items":[{"queue":"q","payload":"from before"}]}'
queencell-tenant create acme >/dev/null
dpkg --purge queen-cell
[[ ! -e /usr/lib/queencell && ! -e /var/lib/queencell/default/up ]]
dpkg -i /next/*.deb
queencell up >/dev/null
http GET 6632 /api/v1/pop/queue/q "Authorization: Bearer $(</var/lib/queencell/default/secrets/broker-token)"
echo "$HTTP_BODY"
queencell down
END
  exits 0
  has 'runs the former release until: systemctl reload-or-restart queencell@default'
  has 'from before'
}

@test "image: the services of compose.yaml carry a tenant's message, as the image's user" {
  rmdir "$SYSTEM"
  umoci unpack --image "oci:$(umoci ls --layout oci)" bundle
  mv bundle/rootfs "$SYSTEM"
  for name in PG_PASSWORD ADMIN_TOKEN EDGE_TOKEN BROKER_TOKEN SESSION_SECRET SQS_SECRET QUEUE_KEY OPERATOR_PASSWORD; do echo "$name=$(openssl rand -hex 32)"; done >"$SYSTEM/secrets"
  ${COMPOSE:-docker compose} --env-file "$SYSTEM/secrets" -f "$ROOT/packaging/image/compose.yaml" config --format json >compose.json
  # in_NAME COMMAND…: with the user and the environment of that service's container.
  jq -r --slurpfile image bundle/config.json '$image[0].process as $p | .services | del(.postgres) | to_entries[] |
    "in_\(.key)() (export \($p.env + (.value.environment | to_entries | map("\(.key)=\(.value)")) | @sh)
       exec setpriv --reuid \($p.user.uid) --regid \($p.user.gid) --clear-groups \"$@\")
     start_\(.key)() { in_\(.key) \($p.args + .value.command | @sh) &>>/log & }
     healthy_\(.key)() { sleep 1; in_\(.key) \(.value.healthcheck.test[1:] | @sh); }"' compose.json >"$SYSTEM/services"
  # The tarball's PostgreSQL stands where compose.yaml has the official image.
  mkdir tree "$SYSTEM/pg"
  tar -C tree --strip-components 1 -xf "$DIST"/*.tar.gz
  unzip -p tree/lib/cell.jar '*.txz' | tar -C "$SYSTEM/pg" -xJ
  cp tree/runtime/cxx/* "$SYSTEM/pg/lib/"
  chown -R nobody "$SYSTEM/pg"
  chmod 0755 "$SYSTEM/tmp"
  inside <<'END'
for part in /secrets /usr/lib/queencell/tools/lib/{say,ports}.sh; do source "$part"; done
pg() { LD_LIBRARY_PATH=/pg/lib PGDATA=/pg/data setpriv --reuid nobody "/pg/bin/$1" "${@:2}" >/dev/null; }
echo "$PG_PASSWORD" >/password
pg initdb -U queencell -E UTF8 -A scram-sha-256 --pwfile /password --no-sync
pg postgres --single postgres <<<'CREATE DATABASE queencell'
pg pg_ctl start -o '-k /pg'
source /services
trap 'grep -v " = " /log' EXIT
for name in state broker proxy; do
  "start_$name"
  wait_until 120000 "healthy_$name"
done
wait_until 60000 grep -q 'registered the cell' /log
key=$(in_state queencell tenant create acme --json | grep -o 'qk_[A-Za-z0-9_-]\{20,\}')
call() {
  exec 4<>/dev/tcp/127.0.0.1/6711
  printf '%s HTTP/1.0\r\nHost: acme.localhost\r\nAuthorization: Bearer %s\r\nContent-Length: %d\r\n\r\n%s' "$1" "$key" "${#2}" "$2" >&4
  cat <&4
}
call 'POST /api/v1/push' '{"items":[{"queue":"q","payload":"through the proxy"}]}'
call 'GET /api/v1/pop/queue/q?wait=true' ''
END
  exits 0
  has '"through the proxy"'
}

@test "clone: an ordinary user runs the main job, with an empty Maven repository" {
  git clone -q --depth 1 "file://$ROOT" 'a clone'
  chown -R nobody 'a clone'
  run setpriv --reuid nobody --regid nogroup --clear-groups env HOME="$FOLDER" XDG_CACHE_HOME="$FOLDER" QUEENCELL_AOT=0 \
    MAVEN_OPTS="${MAVEN_OPTS:-} -Duser.home=$FOLDER" 'a clone/vm-cell.sh' try --port-base "$(free_port_base)" --rate 100 --seconds 10 3>&-
  printf '%s\n' "$output"
  'a clone/vm-cell.sh' down --purge
  exits 0
  has ' PASS '
}
