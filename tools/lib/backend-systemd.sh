# Runs the cell's processes as transient units of systemd in one slice. As root the system's manager is
# used, otherwise the caller's own.

# systemd's own wait before each new start; backoff.sh adds the rest of a longer one.
SYSTEMD_RESTART_MS=200
# Only `systemctl stop` keeps a unit down. A paused unit waits in its start for as long as an upgrade takes.
SYSTEMD_RESTART=(Restart=always TimeoutStartSec=infinity)
# systemd's own default for the hard limit. A manager that may not grant it gives a unit its own hard limit instead.
SYSTEMD_OPEN_FILES=524288
# Every unit gets these. JVMs write code at run time, so MemoryDenyWriteExecute is not among them.
SYSTEMD_EVERYWHERE=(
  "RestartSec=${SYSTEMD_RESTART_MS}ms" StartLimitIntervalSec=0
  CPUAccounting=yes MemoryAccounting=yes IOAccounting=yes TasksAccounting=yes
  NoNewPrivileges=yes UMask=0077 StandardInput=null
  RestrictSUIDSGID=yes RestrictRealtime=yes LockPersonality=yes SystemCallArchitectures=native
)
# These need root's manager, like those of sandbox.sh.
SYSTEMD_AS_ROOT=(
  CapabilityBoundingSet= AmbientCapabilities=
  PrivateDevices=yes ProtectKernelTunables=yes ProtectKernelModules=yes ProtectKernelLogs=yes
  ProtectControlGroups=yes ProtectClock=yes ProtectHostname=yes RestrictNamespaces=yes
  "RestrictAddressFamilies=AF_INET AF_INET6 AF_UNIX AF_NETLINK"
)
# What the kit sets on the slice; systemd keeps each in a drop-in named after it.
SYSTEMD_SLICE_SETTINGS=(CPUAccounting MemoryAccounting IOAccounting CPUQuota MemoryMax MemorySwapMax)
declare -gA SYSTEMD_AFTER=([state]=statepg [broker]=pg [proxy]='state broker')

sd() {
  if ((EUID == 0)); then systemctl "$@"; else systemctl --user "$@"; fi
}

systemd_unit() { printf '%s-%s.service' "$QUEENCELL_SLICE" "$1"; }
systemd_socket() { printf '%s-%s.socket' "$QUEENCELL_SLICE" "$1"; }
systemd_slice() { printf '%s.slice' "$QUEENCELL_SLICE"; }
systemd_environment_file() { printf '%s/conf/%s.unit.env' "$QUEENCELL_HOME" "$1"; }
systemd_description() { printf 'Queen Cell %s in %s' "$1" "$QUEENCELL_HOME"; }

# systemd_usable: whether a slice made here would be capped; says why not in CAP_WHY.
systemd_usable() {
  local controllers uid=$EUID
  controllers=$(cat "${QUEENCELL_CGROUP_ROOT:-/sys/fs/cgroup}/user.slice/user-$uid.slice/user@$uid.service/cgroup.controllers" 2>/dev/null || true)
  if [[ ! -d ${QUEENCELL_SYSTEMD_MARK:-/run/systemd/system} ]]; then
    CAP_WHY='this machine does not run systemd'
  elif ! command -v systemd-run >/dev/null || ! command -v systemctl >/dev/null; then
    CAP_WHY='systemd is running, but systemd-run or systemctl is missing'
  elif ((uid == 0)); then
    CAP_WHY='systemd is running'
    return 0
  elif ! systemctl --user show-environment >/dev/null 2>&1; then
    CAP_WHY='systemd is running, but this user has no manager of its own (no login session; see loginctl enable-linger)'
  elif [[ " $controllers " != *' cpu '* || " $controllers " != *' memory '* ]]; then
    CAP_WHY="systemd is running, but has not delegated the cpu and memory controllers to this user (delegated: ${controllers:-none}; see Delegate= in user@.service)"
  else
    CAP_WHY="systemd is running and delegates cpu and memory to this user's manager"
    return 0
  fi
  return 1
}

cell_mem_bytes() { printf '%d' "$((($(thousandths "$QUEENCELL_CELL_MEM") * 1073741824 + 500) / 1000))"; }

# systemd_apply_caps: the caps of the one slice, at once, also while it is in use.
systemd_apply_caps() {
  local quota='' memory=infinity out
  if [[ $QUEENCELL_CELL_CPUS != 0 ]]; then quota=$((($(thousandths "$QUEENCELL_CELL_CPUS") + 5) / 10))%; fi
  if [[ $QUEENCELL_CELL_MEM != 0 ]]; then memory=$(cell_mem_bytes); fi
  # On success systemctl may still warn, for example about drop-ins that it wrote itself.
  out=$(sd start "$(systemd_slice)" 2>&1 && sd set-property --runtime "$(systemd_slice)" \
    CPUAccounting=yes MemoryAccounting=yes IOAccounting=yes \
    "CPUQuota=$quota" "MemoryMax=$memory" MemorySwapMax=0 2>&1) ||
    die "systemd refuses the caps: $out" "$(quoted systemctl status "$(systemd_slice)")"
}

# systemd_order NAME: the units that outlast this one at a shutdown, one a line: the services that it needs, the network, and
# the mounts that it writes to. remote-fs.target does not wait for a mount with `nofail`, so each possible mount point is named.
systemd_order() {
  local one
  local -a points=()
  for one in ${SYSTEMD_AFTER[$1]:-}; do say "$(systemd_unit "$one")"; done
  if ((EUID != 0)); then return 0; fi
  printf '%s\n' network.target remote-fs.target
  while IFS= read -r one; do
    while [[ $one == /?* ]]; do points=("$one" "${points[@]}") one=${one%/*}; done
  done < <(outside_folders "$1" && if has_archive_folder "$1"; then printf '%s\n' "$QUEENCELL_ARCHIVE" "$QUEENCELL_ARCHIVE_MOUNT"; fi)
  for one in "${points[@]}"; do systemd-escape --path --suffix=mount -- "$one" 2>/dev/null || true; done
}

# systemd_start NAME: starts what build_unit described. Returns when its program was executed.
systemd_start() {
  local name=$1 needed listen
  local -a run=(systemd-run --quiet "--unit=$(systemd_unit "$name")" "--slice=$(systemd_slice)"
  "--description=$(systemd_description "$name")" --service-type=exec)
  if ((EUID == 0)); then run+=("--uid=$ACCOUNT_UID" "--gid=$ACCOUNT_GID"); else run+=(--user); fi
  # These may differ from the unit's last start.
  local -a renewed=("${SYSTEMD_RESTART[@]}" "LimitNOFILE=$SYSTEMD_OPEN_FILES")
  if ((EUID == 0)); then mapfile -t -O "${#renewed[@]}" renewed < <(sandbox_properties "$name"); fi
  local -a properties=(
    "${renewed[@]}" "${SYSTEMD_EVERYWHERE[@]}" "${UNIT_SYSTEMD[@]}" "CPUWeight=$(unit_cpu_weight "$name")"
    "WorkingDirectory=$QUEENCELL_HOME/run" "EnvironmentFile=$(systemd_environment_file "$name")"
    "ExecStartPre=-/bin/bash \"$QUEENCELL_HOME/lib/backoff.sh\" \"$QUEENCELL_HOME/run\" $name $SYSTEMD_RESTART_MS"
    "StandardOutput=append:$(unit_log "$name")" "StandardError=append:$(unit_log "$name")"
  )
  if ((EUID == 0)); then properties+=("${SYSTEMD_AS_ROOT[@]}"); fi
  for needed in $(systemd_order "$name"); do properties+=("After=${needed//\\/\\\\}"); done
  # Every user can read the properties of a unit, and its environment may hold secrets.
  printf '%s\n' "${UNIT_ENV[@]}" | sed 's/["\$`]/\\&/g; s/=/="/; s/$/"/' |
    write_file "$(systemd_environment_file "$name")" 0600 || return 1
  if systemd_paused "$name"; then
    systemd_resume "$name" "${renewed[@]}" >>"$(unit_log "$name")" 2>&1 9>&-
    return
  fi
  listen=$(systemd_listen_stream)
  if [[ -n $listen ]]; then
    if ! systemd_is_others "$name"; then systemd_close_socket "$name"; fi
    run+=("--socket-property=ListenStream=$listen" --socket-property={BindIPv6Only=both,Backlog=65535,TriggerLimitIntervalSec=0})
    # The socket lasts through restarts, and ends with a stopped service; otherwise the next client would start that again.
    run+=(--socket-property={"Wants=$(systemd_unit "$name")",StopWhenUnneeded=yes})
    properties+=(StandardInput=socket "Wants=$(systemd_socket "$name")")
  fi
  sd reset-failed "$(systemd_unit "$name")" 2>/dev/null || true
  rm -f -- "$QUEENCELL_HOME/run/$name".{backoff,wait,paused}
  # A stopped unit stays loaded while another one is ordered after it.
  if [[ $name != proxy && $(systemd_property "$name" FragmentPath) == /*/transient/* ]] && ! systemd_is_others "$name"; then
    systemd_resume "$name" "${renewed[@]}" >>"$(unit_log "$name")" 2>&1 9>&-
    return
  fi
  {
    "${run[@]}" "${properties[@]/#/--property=}" -- "${UNIT_ARGV[@]}" &&
      # With a socket, systemd-run waits only for the socket.
      if [[ -n $listen ]]; then sd start "$(systemd_unit "$name")"; fi
  } >>"$(unit_log "$name")" 2>&1 9>&-
}

# systemd_pause NAME: restarts the unit as far as backoff.sh, which waits. The home may have an older backoff.sh.
systemd_pause() {
  install_file "$QUEENCELL_ROOT/tools/lib/backoff.sh" "$QUEENCELL_HOME/lib/backoff.sh"
  rm -f -- "$QUEENCELL_HOME/run/$1.backoff"
  sd restart --no-block "$(systemd_unit "$1")" 2>/dev/null && wait_until "$(stop_deadline_ms)" systemd_paused "$1"
}

# systemd_resume NAME PROPERTY…: a transient unit can't be defined anew while it is loaded, so a drop-in gives it the
# new command and properties. The drop-in lies beside the unit's file, and systemd removes both together.
systemd_resume() {
  local file word command=''
  local -a properties=("${@:2}")
  file=$(systemd_property "$1" FragmentPath)
  for word in "${UNIT_ARGV[@]}"; do
    word=${word//\\/\\\\} word=${word//\"/\\\"} word=${word//%/%%}
    command+=" \"${word//\$/\$\$}\""
  done
  [[ $file == /* ]] && mkdir -p -- "$file.d" &&
    printf '%s\n' '[Unit]' "After=$(systemd_order "$1" | paste -sd ' ')" '[Service]' ExecStart= "ExecStart=${command# }" ReadWritePaths= "${properties[@]//%/%%}" |
    write_file "$file.d/command.conf" 0644 &&
    sd daemon-reload && sd reset-failed "$(systemd_unit "$1")" &&
    rm -f -- "$(pause_mark "$1")" && sd start "$(systemd_unit "$1")"
}

# systemd_listen_stream: the held port as a socket unit takes it; nothing for none, or for a host's name.
systemd_listen_stream() {
  if [[ -z ${UNIT_HELD_PORT:-} ]]; then return 0; fi
  case ${UNIT_HELD_HOST:-} in
    # As in Java, either means all addresses of both families.
    0.0.0.0 | ::) printf '%s' "$UNIT_HELD_PORT" ;;
    *:*) printf '[%s]:%s' "${UNIT_HELD_HOST//[][]/}" "$UNIT_HELD_PORT" ;;
    *[!0-9.]*) ;;
    *) printf '%s:%s' "$UNIT_HELD_HOST" "$UNIT_HELD_PORT" ;;
  esac
}

# During a shutdown systemd stops sockets only after all services, and the caller may be one of those services.
# Waiting for that stop would block the shutdown until the caller's time-out.
systemd_is_shutting_down() { [[ $(sd is-system-running 2>/dev/null) == stopping ]]; }

systemd_close_socket() {
  if systemd_is_shutting_down; then return 0; fi
  sd stop "$(systemd_socket "$1")" 2>/dev/null || true
  sd reset-failed "$(systemd_socket "$1")" 2>/dev/null || true
}

# systemd_state NAME: running | restarting | failed | down. A unit of the same name that another
# home started is not ours.
systemd_state() {
  local line active='' sub='' description=''
  while IFS= read -r line; do
    case $line in
      ActiveState=*) active=${line#*=} ;;
      SubState=*) sub=${line#*=} ;;
      Description=*) description=${line#*=} ;;
    esac
  done < <(sd show --property=ActiveState,SubState,Description "$(systemd_unit "$1")" 2>/dev/null)
  if [[ $description != "$(systemd_description "$1")" ]]; then active='' sub=''; fi
  case $active/$sub in
    # Before its program runs a unit only ever waits, in backoff.sh or in systemd.
    */auto-restart* | */start-pre) printf restarting ;;
    active/* | activating/* | reloading/* | deactivating/*) printf running ;;
    failed/*) printf failed ;;
    *) printf down ;;
  esac
}

# systemd_property NAME PROPERTIES: their values, one a line; nothing when systemd does not answer.
systemd_property() { sd show "--property=$2" --value "$(systemd_unit "$1")" 2>/dev/null || true; }

systemd_paused() { [[ -e $(pause_mark "$1") && $(systemd_state "$1") == restarting ]]; }
systemd_stopped() { [[ $(systemd_state "$1") == @(down|failed) ]]; }
systemd_pid() { if [[ $(systemd_property "$1" MainPID) =~ ^[1-9][0-9]*$ ]]; then printf '%s' "${BASH_REMATCH[0]}"; fi; }
systemd_restarts() { number_or_zero "$(systemd_property "$1" NRestarts)"; }

# systemd_exit NAME: systemd resets a unit's result when it restarts the unit.
systemd_exit() {
  local result
  result=$(systemd_property "$1" Result,ExecMainStatus | paste -sd ' ')
  if [[ $result == 'success 0' ]]; then printf 'see journalctl for %s' "$(systemd_unit "$1")"; else printf 'result and status: %s' "$result"; fi
}

# systemd_stop NAME: the unit's own first signal, then the others of UNIT_STOP_STEPS to its main
# process; systemd itself kills what is left after TimeoutStopSec.
systemd_stop() {
  local one first=1
  if systemd_is_others "$1"; then return 0; fi
  # First, or the next client would start the service again.
  if [[ $1 == proxy ]]; then systemd_close_socket "$1"; fi
  for one in $UNIT_STOP_STEPS; do
    if [[ -n $first ]]; then
      sd stop --no-block "$(systemd_unit "$1")" 2>/dev/null || true
    else
      sd kill --kill-who=main "--signal=${one%:*}" "$(systemd_unit "$1")" 2>/dev/null || true
    fi
    first=''
    if wait_until $((${one#*:} * 1000)) systemd_stopped "$1"; then break; fi
  done
  sd reset-failed "$(systemd_unit "$1")" 2>/dev/null || true
  rm -f -- "$(systemd_environment_file "$1")" "$(pause_mark "$1")"
}

# systemd_is_others NAME: whether another home has started the unit; on the same ports it has the same name.
systemd_is_others() {
  local place
  place=$(systemd_property "$1" Description)
  place=${place#"Queen Cell $1 in "}
  [[ $place == /* && -d $place && ! $place -ef $QUEENCELL_HOME ]]
}

# systemd_remove: the empty slice goes, and the kit's drop-ins; the operator's stay. With a slice ends all that is in it.
systemd_remove() {
  local name folder=/run/systemd/system.control
  if systemd_is_shutting_down || any systemd_is_others "${UNITS[@]}"; then return 0; fi
  sd stop "$(systemd_slice)" 2>/dev/null || true
  if ((EUID != 0)); then folder=${XDG_RUNTIME_DIR:-/run/user/$EUID}/systemd/user.control; fi
  folder+=/$(systemd_slice).d
  for name in "${SYSTEMD_SLICE_SETTINGS[@]}"; do rm -f -- "$folder/50-$name.conf"; done
  rmdir -- "$folder" 2>/dev/null || true
}

# systemd_stop_package_unit: the Debian package's unit has no process of its own, and would stay active after a `down` by hand.
# Stopping it runs `down` again, which takes the lock.
systemd_stop_package_unit() {
  local unit name
  if ((EUID != 0)) || systemd_is_shutting_down; then return 0; fi
  while read -r unit _; do
    name=${unit#*@} name=${name%.service}
    if [[ ! /var/lib/queencell/$name -ef $QUEENCELL_HOME ]]; then continue; fi
    exec 9>&-
    step "stop $unit" sd stop "$unit"
    lock_home
  done < <(sd list-units --state=active,auto-restart --plain --no-legend 'queencell@*.service' 2>/dev/null)
}
