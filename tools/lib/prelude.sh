# Every script sources this first. It cleans the environment, installs an error trap, and loads the files of tools/lib,
# which only define functions and constants. A package must be able to start, measure and stop a cell on a system
# without awk, sed and grep (tests/scripts/package.bats).
#
# The caller's locale, time zone, umask, and options for Bash, Java, PostgreSQL and grep reach neither these scripts nor
# the programs that they start. Only the variables in KEPT are passed on.
set -Eeuo pipefail
# shellcheck source=/dev/null # checked on its own
source "${BASH_SOURCE[0]%/*}/linux.sh"

# The kit's own settings (docs/reference.md) come last.
KEPT=' PATH HOME USER LOGNAME SHELL PWD TMPDIR LD_LIBRARY_PATH XDG_CACHE_HOME XDG_RUNTIME_DIR DBUS_SESSION_BUS_ADDRESS
 TERM COLUMNS LINES PAGER LESS EDITOR VISUAL JAVA_HOME LOADER_JAVA_OPTS PGSS QUEENCELL_ADMIN_TOKEN
 QUEENCELL_ADMIN_TOKEN_FILE QUEENCELL_AOT QUEENCELL_CACHE QUEENCELL_CGROUP_ROOT QUEENCELL_FORCE_POINT QUEENCELL_HOME
 QUEENCELL_JDK_FOLDER QUEENCELL_PATIENCE QUEENCELL_PG QUEENCELL_POSTGRES_FOLDER QUEENCELL_SYSTEMD_MARK QUEENCELL_TRACE
 QUEENCELL_STATE_PG QUEENCELL_USER QUEENCELL_WARM_UP_MS QUEENCELL_INSTALL QUEENCELL_ADOPTIUM_URL QUEENCELL_CENTRAL_URL '
KEPT=${KEPT//$'\n'/}

# shellcheck disable=SC2046 # names hold no blanks
unset -f $(compgen -A function)

# pass_environment NAME=VALUE…: sets WITH_ENVIRONMENT to the words that run a command with only these.
# Every user can read a command line, so the entries travel in the environment. Bash unpacks them, because `env -S`
# differs between GNU and uutils. Only names with a dot need env, in the form that both accept. For a subshell.
pass_environment() {
  local i entries='' dotted=''
  for ((i = 1; i <= $#; i++)); do
    export "PASSED_$i=${!i}"
    if [[ ${!i} =~ ^[^=]*\. ]]; then dotted+=" \${PASSED_$i}"; else entries+=" \"\$PASSED_$i\""; fi
  done
  WITH_ENVIRONMENT=(bash --norc -c "export -n \$(compgen -e); declare -x -- $entries &>/dev/null; exec \"\$@\"" bash)
  if [[ -n $dotted ]]; then WITH_ENVIRONMENT=(env "-S${dotted# }" "${WITH_ENVIRONMENT[@]}"); fi
}

# as_caller COMMAND…: runs a program that is the caller's, Maven for one, with all that he has set.
as_caller() (pass_environment "${CALLERS[@]}" && exec "${WITH_ENVIRONMENT[@]}" "$@")
mapfile -t -d '' CALLERS </proc/$$/environ

for variable in $(compgen -e); do
  # Some can't be unset, only kept from others.
  if [[ $KEPT != *" $variable "* ]]; then unset "$variable" 2>/dev/null || export -n "${variable?}"; fi
done
set +o noglob +o noclobber
shopt -u nullglob failglob dotglob nocasematch nocaseglob
export LC_ALL=C.UTF-8
umask 022

# The repository, whatever folder the caller stands in, and the script's place in it.
QUEENCELL_ROOT=$(cd -- "${BASH_SOURCE[0]%/*}/../.." && pwd -P)
SCRIPT=$(readlink -f -- "$0")
SCRIPT=${SCRIPT#"$QUEENCELL_ROOT/"}
SAY_AS=${SCRIPT##*/}

# The layers, lowest first. A part calls only those before it, which TidyTest checks.
PARTS_IN_ORDER=(
  # Words, numbers and files. say.sh brings process.sh and progress.sh before it, and needs.sh after it.
  say options numbers files settings
  # A home, and the programs that it needs.
  account jdk layout home unfinished dev-archives jars toolchain postgres-tools
  # What a cell is configured with.
  postgres secrets json ports network cgroups disk-guard archive restore-plan aot-cache units
  # Its processes.
  sandbox backend-supervised backend-systemd caps startup lifecycle aot running copies logout
  # The steps of commands.
  queue-key cells public up-options rehearsal replay restore-cluster restore upgrade change dev-command dev-tenant start
  # The commands.
  backup down up try dev
  # Measurements.
  shapes conductor live-data scratch points loader-jvm
)
for part in "${PARTS_IN_ORDER[@]}"; do
  # shellcheck source=/dev/null # each is checked on its own
  source "$QUEENCELL_ROOT/tools/lib/$part.sh"
done
trap say_unexpected ERR

if [[ $* == --version ]]; then
  say "Queen Cell $(kit_version)"
  exit 0
fi
