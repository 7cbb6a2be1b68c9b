# Lists the paths that a system unit of systemd may write: the home, and the outside folders that the operator has
# assigned to the unit by a symbolic link or a setting.

# sandbox_properties NAME: the unit's properties, one a line. Reads what build_unit and add_settings have set.
sandbox_properties() {
  local folder private_tmp=yes
  if [[ $1 == *pg ]] && uses_archive "$1"; then
    # Such a command is any program, so only file permissions can say where it reads and writes.
    printf '%s\n' ProtectSystem=full ProtectHome=no
    private_tmp=no
  else
    printf '%s\n' ProtectSystem=strict ProtectHome=read-only
  fi
  while IFS= read -r folder; do
    if names_tmp "$folder"; then private_tmp=no; fi
    folder=${folder//\\/\\\\}
    printf 'ReadWritePaths="%s"\n' "${folder//\"/\\\"}"
  done < <(say "$QUEENCELL_HOME" && outside_folders "$1")
  if names_tmp "${UNIT_ARGV[@]}" "${UNIT_ENV[@]#*=}"; then private_tmp=no; fi
  printf 'PrivateTmp=%s\n' "$private_tmp"
}

# names_tmp WORD…: whether a word has a path in /tmp or /var/tmp, or is a link into them. A private /tmp would hide that file.
names_tmp() {
  local word
  for word in "$@"; do
    if [[ $word == /* ]]; then word+=" $(realpath -m -- "$word" 2>/dev/null || true)"; fi
    if [[ $word/ =~ (^|[ =:])(/var)?/tmp/ ]]; then return 0; fi
  done
  return 1
}

# uses_archive NAME: whether the server reads or writes a WAL archive. Its program also knows what ALTER SYSTEM has set.
uses_archive() { is_replaying "$1" || [[ $(as_account "${UNIT_ARGV[@]}" -C archive_mode 2>/dev/null) == @(on|always) ]]; }

# outside_folders NAME: the real paths of the unit's folders that lie outside of the home.
outside_folders() {
  local one
  local -a folders=("$QUEENCELL_HOME"/{run,log,spool})
  if [[ $1 == *pg ]]; then folders+=("$QUEENCELL_HOME/$1"/{,pg_wal,pg_tblspc/*}); fi
  for one in "${UNIT_ENV[@]}"; do
    if [[ $one == @(FILE_BUFFER_DIR|QUEEN_PROXY_SPOOL_DIR)=?* ]]; then folders+=("${one#*=}"); fi
  done
  while IFS= read -r -d '' one; do
    if [[ $one/ == "$QUEENCELL_HOME"/* || $one == *[[:cntrl:]*]* ]]; then continue; fi
    # In its sandbox a service could not make a missing spool.
    if [[ $1 != *pg ]]; then as_account mkdir -p -m 0700 -- "$one" 2>/dev/null || true; fi
    if as_account test -w "$one"; then say "$one"; fi
  done < <(cd -- "$QUEENCELL_HOME/run" && realpath -mz -- "${folders[@]}")
}
