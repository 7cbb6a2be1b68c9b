# Finds PostgreSQL's tools, which the embedded server lacks, or installs them into the cache as toolchain.sh installs a JDK.

# pg_major PROGRAM: its major version; 0 if it does not run.
pg_major() {
  if [[ $("$1" --version 2>/dev/null </dev/null) =~ \)\ ([0-9]+) ]]; then printf '%s' "${BASH_REMATCH[1]}"; else printf 0; fi
}

# reads_wal PROGRAM: the format of the WAL changes with each major version.
reads_wal() { [[ $1 == @(pg_verifybackup|pg_waldump) ]]; }

# find_pg_tool PROGRAM MAJOR: sets PG_TOOL to the program of a server's major version, else of the next newer one. A newer
# one works too unless it reads WAL, but its dumps may not load into that server again.
find_pg_tool() {
  local one major best=0
  local -a on_path
  mapfile -t on_path < <(type -aP "$1" || true)
  for one in "${on_path[@]}" {"${QUEENCELL_PG_TOOLS:-/nonexistent}","${QUEENCELL_PG_BIN:-/nonexistent}","${QUEENCELL_POSTGRES_FOLDER:-/usr/lib/postgresql}"/*/bin,/usr/pgsql-*/bin,"$(tool_cache)"/postgresql-*/bin}/"$1"; do
    if [[ ! -x $one ]]; then continue; fi
    major=$(pg_major "$one")
    if ((major < $2)) || { ((major > $2)) && reads_wal "$1"; }; then continue; fi
    if ((best == 0 || major < best)); then best=$major PG_TOOL=$one; fi
    # pg_verifybackup runs the pg_waldump beside it, which a client's package lacks.
    if ((major == $2)) && { ! reads_wal "$1" || [[ -x ${one%/*}/pg_waldump ]]; }; then PG_TOOL=$one && break; fi
  done
  ((best > 0))
}

# choose_tool_cache: a package's user may have no folder for caches. The tools then go into the home, like the embedded server.
choose_tool_cache() { if [[ -n ${EMBEDDED_SERVER_FOLDER:-} ]] && ! can_write_cache; then QUEENCELL_CACHE=$EMBEDDED_SERVER_FOLDER; fi; }

# provide_pg_tool PROGRAM MAJOR: like find_pg_tool, but installs a missing one, or says how to.
provide_pg_tool() {
  local conda step=$SAY_STEP versions="$2 or newer" packages="postgresql-client-$2 (Debian, Ubuntu) or postgresql$2"
  if find_pg_tool "$@"; then return 0; fi
  conda=$(conda_client)
  if [[ -z $conda ]]; then
    if reads_wal "$1"; then versions=$2; fi
    if [[ $1 == pg_@(verifybackup|waldump) ]]; then packages="postgresql-$2 (Debian, Ubuntu) or postgresql$2-server"; fi
    die "$1 of PostgreSQL $versions is missing; install the package $packages (Fedora, RHEL), from PostgreSQL's own repository if the system lacks it
  with micromamba, mamba or conda on the PATH, this command installs it into $(tool_cache) without root, unless QUEENCELL_INSTALL is 0 or download"
  fi
  begin_installation "the tools of PostgreSQL $2 (a download of 50 MB)" "$conda"
  step "install PostgreSQL's tools" install_tool "postgresql-$2" pg_dump "$conda"
  end_installation
  SAY_STEP=$step STEP_NOTE=''
  find_pg_tool "$@" || die "the installed $1 does not run" "$(quoted "$(tool_cache)/postgresql-$2/bin/$1" --version)"
}
