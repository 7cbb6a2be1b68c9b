#!/usr/bin/env bash
# Tests `vm-cell.sh --cap systemd` against a real systemd with cgroup v2, on any machine. It boots a small Debian
# system in User-mode Linux, with the scripts and the built jars on a second disk, and runs
# tests/scripts/on-systemd*.bats there. The tests' output comes back over the virtual machine's console.
# shellcheck source=/dev/null # checked on its own
source "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/lib/prelude.sh"

# What the machine has beyond a minimal Debian.
GUEST_PACKAGES=systemd,systemd-sysv,dbus,dbus-user-session,libpam-systemd,procps,iproute2,udev,kmod,libstdc++6,bats
GUEST_DISK_MB=5000
# A machine has one CPU, so two share the checks.
MACHINES=(kit package)
# User-mode Linux runs programs at the machine's own speed on one CPU; its system calls are slow.
GUEST_SLOWNESS=5
CONSOLE_LINES_SHOWN=25
LAST_LINE='# all checks have run'

usage() {
  cat <<'END'
Usage: tools/test-systemd.sh [OPTIONS]

Boots two virtual machines with systemd and cgroup v2, and starts cells in them. It checks the CPU and memory
limits, the units, their hardening, signals, the Debian package across a reboot, and what is left after down.
It exits with 0 if every check passed, and with 1 otherwise.

  --work DIR      the folder for the virtual disks, about 4 GiB    (default /var/tmp/queencell-systemd)
  --mem GIB       the memory of each virtual machine               (default 3)
  --deadline MIN  the timeout of the whole run, in minutes         (default 120)
  --suite NAME    the Debian release of the virtual machines       (default: the host's, else bookworm)
  --sources FILE  the apt sources for that release                 (default: the host's)
  --short         check only up, one load test and down, and the systemd backend with small stand-in programs
  --only TEXT     run only the checks whose name matches TEXT
  --fresh         rebuild the system disk, which is otherwise built once and reused; a run never changes it
  -h, --help      print this help

QUEENCELL_PATIENCE=N multiplies the timeouts in the virtual machines, for a busy host.

The script needs root (to create the disk's files), mmdebstrap, mke2fs, linux.uml, dpkg-deb, zip, the built
jars, and a JDK, which it copies into the virtual machines.

Example: tools/test-systemd.sh --short
END
}

# need_tools: everything that is missing, in one message.
need_tools() {
  local one missing=''
  for one in mmdebstrap:mmdebstrap flock:util-linux taskset:util-linux mke2fs:e2fsprogs linux.uml:user-mode-linux; do
    if ! command -v "${one%:*}" >/dev/null; then missing+=" ${one%:*} (package ${one#*:}),"; fi
  done
  if [[ $(uname -m) != x86_64 ]]; then die "this machine is a $(uname -m); the virtual machine's system is made for x86_64 only"; fi
  if [[ -n $missing ]]; then die "missing:${missing%,}; install what is missing"; fi
  if ((EUID != 0)); then die 'only root can make the files of the disks; run it as root'; fi
}

# choose_sources: the release and apt's sources, this machine's own where it is a Debian.
choose_sources() {
  local file own
  # shellcheck source=/dev/null
  own=$(. /etc/os-release && if [[ ${ID:-} == debian ]]; then printf '%s' "${VERSION_CODENAME:-}"; fi)
  if [[ -n $OPT_SOURCES && ! -r $OPT_SOURCES ]]; then die "--sources: can't read '$OPT_SOURCES'"; fi
  : "${OPT_SUITE:=${own:-bookworm}}"
  if [[ -z $OPT_SOURCES && $OPT_SUITE == "$own" ]]; then
    for file in /etc/apt/sources.list /etc/apt/sources.list.d/debian.sources; do
      if [[ -s $file ]]; then OPT_SOURCES=$file; fi
    done
  fi
}

# guest_unit: the unit that runs the checks at each boot.
guest_unit() {
  cat <<'END'
[Unit]
Description=The checks on the kit's disk
RequiresMountsFor=/kit
After=dbus.service systemd-logind.service systemd-user-sessions.service
FailureAction=poweroff-force
[Service]
Type=oneshot
TimeoutStartSec=infinity
EnvironmentFile=/kit/environment
ExecStart=/kit/check
StandardInput=null
StandardOutput=tty
StandardError=tty
TTYPath=/dev/ttyS0
[Install]
WantedBy=multi-user.target
END
}

# system_key: what the kept disk was made from.
system_key() { { printf '%s\n' "$OPT_SUITE" "$GUEST_PACKAGES" "$GUEST_DISK_MB" && declare -f guest_unit make_system_disk; } | cksum; }

# make_system_disk: the files of a system that runs the checks.
make_system_disk() {
  local log=$WORK/system.log folder=$WORK/system
  STEP_NOTE="kept ($OPT_SUITE)"
  if [[ -z $OPT_FRESH && -e $WORK/system.img && $(cat -- "$WORK/system.img.key" 2>/dev/null) == "$(system_key)" ]]; then return 0; fi
  rm -rf -- "${folder:?}" "$WORK"/system.img{,.key}
  if ! as_caller mmdebstrap --variant=minbase "--include=$GUEST_PACKAGES" "$OPT_SUITE" "$folder" ${OPT_SOURCES:+"$OPT_SOURCES"} >"$log" 2>&1; then
    die_with_log 'mmdebstrap failed' "$log" cat
  fi
  guest_unit >"$folder/etc/systemd/system/kit-check.service"
  mkdir -p -- "$folder"/{kit,etc/systemd/system.conf.d}
  printf '[Manager]\nDefaultTimeoutStartSec=1h\n' >"$folder/etc/systemd/system.conf.d/patience.conf"
  printf 'cell-test\n' >"$folder/etc/hostname"
  printf 'LABEL=kit /kit ext4 ro,noatime,x-systemd.device-timeout=0 0 0\n' >"$folder/etc/fstab"
  # A failed boot turns the machine off, since nobody sits at its console.
  printf '[Unit]\nDefaultDependencies=no\n[Service]\nExecStart=/usr/bin/systemctl poweroff --force\n' >"$folder/etc/systemd/system/emergency.service"
  chroot "$folder" systemctl --quiet enable kit-check.service
  # The console is for the checks alone, and nothing needs to be updated.
  chroot "$folder" systemctl --quiet mask serial-getty@ttyS0.service getty@tty1.service apt-daily.timer apt-daily-upgrade.timer systemd-timesyncd.service
  make_disk system "$GUEST_DISK_MB"
  system_key >"$WORK/system.img.key"
  STEP_NOTE=$OPT_SUITE
}

# make_disk NAME MB [OPTION…]: WORK/NAME becomes WORK/NAME.img.
make_disk() {
  mke2fs -q -t ext4 -m 0 "${@:3}" -d "$WORK/$1" "$WORK/$1.img" "$2M" >"$WORK/$1.log" 2>&1 || die_with_log 'mke2fs failed' "$WORK/$1.log" cat
  rm -rf -- "${WORK:?}/$1"
}

# guest_script: the kernel's command line sets MACHINE. The package's checks span a reboot.
guest_script() {
  cat <<END
#!/bin/bash
checks() { bats --tap --timing ${OPT_ONLY:+--filter ${OPT_ONLY@Q}} "\$@"; }
cd /kit/repository/tests/scripts
# The checks share one CPU with the cell, whose internal time-outs don't grow with QUEENCELL_PATIENCE.
systemctl set-property --runtime system.slice CPUWeight=30
if [[ \$MACHINE == kit ]]; then
  checks ${OPT_SHORT:+--filter-tags short} on-systemd.bats
elif [[ -e /rebooted || -n '$OPT_SHORT' ]]; then
  checks --filter-tags rebooted${OPT_SHORT:+,short} on-systemd-package.bats
  checks on-systemd-backend.bats
else
  checks --filter-tags '!rebooted' on-systemd-package.bats
  touch /rebooted
  exec systemd-run --quiet --on-active=1 --timer-property=AccuracySec=1 systemctl reboot
fi
echo '$LAST_LINE'
systemctl poweroff --force
END
}

# pack_for_guest FILE
pack_for_guest() {
  JAVA_HOME=$QUEENCELL_JDK "$QUEENCELL_ROOT/packaging/build.sh" --trial --out "$1.dist" deb >"$WORK/package.log" 2>&1 9>&- ||
    die_with_log 'the Debian package was not built' "$WORK/package.log" cat
  mv -- "$1.dist"/*.deb "$1"
}

# make_kit_disk: the scripts, their tests, the jars, the Debian package and the JDK, as they are now.
make_kit_disk() {
  local folder=$WORK/kit module slowness=$((GUEST_SLOWNESS * PATIENCE))
  rm -rf -- "${folder:?}" "$WORK/kit.img"
  mkdir -p -- "$folder"/{repository,jdk}
  (cd -- "$QUEENCELL_ROOT" && cp -r --parents -- ./*.sh tools/*.sh tools/lib tests "$folder/repository/")
  for module in "${JAR_MODULES[@]}"; do
    install -D -m 0644 -- "$(jar_path "$module")" "$folder/repository/$(built_jar "$module")"
  done
  # What a distribution links from elsewhere comes along; what only builds software stays.
  tar -C "$QUEENCELL_JDK" --exclude=./jmods --exclude=./demo --exclude=./man --exclude=./lib/src.zip -chf - . | tar -C "$folder/jdk" --no-same-owner -xf -
  # Training for fast starts takes a slow machine longer than it saves.
  printf '%s\n' LANG=C.UTF-8 HOME=/root JAVA_HOME=/kit/jdk QUEENCELL_ON_SYSTEMD=1 QUEENCELL_DEB=/kit/package.deb QUEENCELL_AOT=0 \
    "QUEENCELL_PATIENCE=$((slowness < PATIENCE_MAX ? slowness : PATIENCE_MAX))" >"$folder/environment"
  if [[ -z $OPT_SHORT ]]; then pack_for_guest "$folder/package.deb"; fi
  guest_script >"$folder/check"
  chmod 0755 -- "$folder/check"
  chmod -R a+rX -- "$folder"
  STEP_NOTE="JDK $(jdk_release "$QUEENCELL_JDK")"
  make_disk kit "$(($(du -sm -- "$folder" | cut -f1) * 12 / 10 + 64))" -L kit
}

# become_machine NAME CPU: the disks stay as they are: what the machine writes goes to a temporary file. Its console
# takes pipes and terminals, no files. Its memory is a file that it removes at once.
become_machine() {
  local memory=$WORK
  if [[ $(findmnt -no OPTIONS /dev/shm) != *noexec* ]] && (($(free_space_mb /dev/shm) > ${#MACHINES[@]} * OPT_MEM * 1024)); then memory=/dev/shm; fi
  rm -rf -- "${WORK:?}/$1".{cow,uml}
  # Each system call passes between two processes of the host, which is fastest on one CPU.
  TMPDIR=$memory exec taskset --cpu-list "$2" linux.uml "mem=${OPT_MEM}G" "ubda=$WORK/$1.cow,$WORK/system.img" "ubdbr=$WORK/kit.img" \
    umid=machine "uml_dir=$WORK/$1.uml" root=/dev/ubda rootfstype=ext4 rw quiet systemd.show_status=0 "systemd.setenv=MACHINE=$1" \
    con=null con0=null,fd:2 ssl0=null,fd:1 > >(exec cat >"$WORK/$1.console") 2> >(exec cat)
}

# usable_cpus: the CPUs that this script may run on, one a line.
usable_cpus() {
  local range
  for range in $(taskset --cpu-list --pid $$ | sed 's/.*: //; s/,/ /g'); do seq "${range%-*}" "${range#*-}"; done
}

# boot: runs the machines until they turn themselves off, and shows what the checks say meanwhile.
boot() {
  local i name
  local -a cpus
  mapfile -t cpus < <(usable_cpus)
  for i in "${!MACHINES[@]}"; do
    name=${MACHINES[i]}
    rm -f -- "$WORK/$name.console"
    : >"$WORK/$name.console"
    become_machine "$name" "${cpus[i % ${#cpus[@]}]}" >"$WORK/$name.machine.log" 2>&1 </dev/null 9>&- &
    MACHINE_PIDS+=($!)
    tail -n +1 -s 0.2 -f --pid="${MACHINE_PIDS[i]}" -- "$WORK/$name.console" 2>/dev/null | checks_said &
  done
  wait_until "$((OPT_DEADLINE * 60000))" all process_ended "${MACHINE_PIDS[@]}" ||
    die "the machines were not done after $OPT_DEADLINE minutes" "$(quoted tail "$WORK"/*.console)"
  for i in "${!MACHINES[@]}"; do
    name=${MACHINES[i]}
    wait "${MACHINE_PIDS[i]}" 2>/dev/null || die_with_log "a machine ended with status $?" "$WORK/$name.machine.log" "$(quoted cat "$WORK/$name.console")"
  done
  MACHINE_PIDS=()
  wait
  cat -- "$WORK"/*.console >"$WORK/console.log"
}

process_ended() { [[ ! -d /proc/$1 ]] || grep -q '^State:.*zombie' "/proc/$1/status" 2>/dev/null; }

# checks_said: the lines of the checks among those of the console.
checks_said() { sed -u -n -e 's/\r//g' -e '/^\(1\.\.[0-9]\|ok \|not ok \|#\)/p'; }

judge() {
  local planned passed failed skipped
  checks_said <"$WORK/console.log" >"$WORK/result.txt"
  planned=$(awk '/^1\.\.[0-9]+$/ {sum += substr($0, 4)} END {print sum + 0}' "$WORK/result.txt")
  passed=$(grep -c '^ok ' "$WORK/result.txt" || true) failed=$(grep -c '^not ok ' "$WORK/result.txt" || true)
  skipped=$(grep -c '^ok .* # skip' "$WORK/result.txt" || true)
  if ((planned == 0)); then
    SAY_LOG_LINES=$CONSOLE_LINES_SHOWN
    die_with_log 'no check ran' "$WORK/console.log" cat
  fi
  say "$((passed - skipped)) passed, $failed failed, $skipped could not be tried here"
  if ((failed > 0)); then die "failed: $(sed -n 's/^not ok \(.*\)$/\1/p' "$WORK/result.txt" | paste -sd ';')" "$(quoted cat "$WORK/result.txt")"; fi
  if [[ $(grep -cxF -- "$LAST_LINE" "$WORK/result.txt") != "${#MACHINES[@]}" ]]; then die 'a machine stopped before its last check' "$(quoted cat "$WORK/console.log")"; fi
  if ((passed != planned)); then die "only $passed of $planned checks came to an end" "$(quoted cat "$WORK/console.log")"; fi
}

take_options 'work= mem= deadline= suite= sources= only= short fresh' 0 "$@"
: "${OPT_WORK:=/var/tmp/queencell-systemd}" "${OPT_MEM:=3}" "${OPT_DEADLINE:=120}"
OPT_NO_BUILD=1 WORK=$OPT_WORK
if [[ $WORK != /* ]]; then WORK=$PWD/$WORK; fi
check_whole --mem "$OPT_MEM" 2 1024
check_whole --deadline "$OPT_DEADLINE" 1 10000
need_tools
if [[ ! -e $WORK/.lock ]] && ! is_unused "$WORK"; then die "$WORK has files of something else; --work takes a folder of its own"; fi
mkdir -p -- "$WORK" || die "can't create $WORK"
exec 9>>"$WORK/.lock"
flock -n 9 || die "another run is using $WORK; give this one a --work of its own"
# The parts of the kit that build and find jars speak of a home.
QUEENCELL_HOME=$WORK MACHINE_PIDS=()
trap 'send_signal TERM "${MACHINE_PIDS[@]}"' EXIT
trap 'exit 130' INT TERM
step 'find a JDK' find_jdk
step 'check the jars' need_jars
choose_sources
step 'make the disk of the system' make_system_disk
step 'make the disk of the kit' make_kit_disk
say "boot ${#MACHINES[@]} machines with $OPT_MEM GiB each; their consoles are $WORK/*.console"
boot
judge
