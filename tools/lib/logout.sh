# Warns when systemd-logind will stop a running cell at its user's logout.

note_logout() (
  if [[ ! -d ${QUEENCELL_SYSTEMD_MARK:-/run/systemd/system} ]]; then return 0; fi
  group=/${QUEENCELL_CGROUP:-}
  if [[ ${QUEENCELL_CAP:-} != systemd ]] && take_service_user && recorded broker supervisor; then group=$(<"/proc/$RECORDED_PID/cgroup"); fi
  remedy=$(logout_remedy "$group")
  if [[ -n $remedy ]]; then note "*** THIS CELL STOPS AT LOGOUT; to keep it running: $remedy ***"; fi
)

# logout_remedy CONTROL-GROUP: prints nothing when the processes of that group outlive a logout.
logout_remedy() {
  if [[ $1 =~ /user@([0-9]+)\.service/ ]]; then
    if [[ $(loginctl show-user "${BASH_REMATCH[1]}" --property=Linger --value 2>/dev/null) != yes ]]; then say 'loginctl enable-linger'; fi
  elif [[ $1 == */user-[1-9]*.slice/session-*.scope* ]] && logind_kills_sessions; then
    say 'loginctl enable-linger, then down, and up under systemd-run --user --scope'
  fi
}

logind_kills_sessions() {
  [[ $(busctl get-property org.freedesktop.login1 /org/freedesktop/login1 org.freedesktop.login1.Manager KillUserProcesses 2>/dev/null) == 'b true' ]]
}
