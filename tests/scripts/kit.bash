# shellcheck shell=bash disable=SC2034,SC2154
# What the kit's tests share. Loaded by every .bats file here.

ROOT=$(cd -- "${BATS_TEST_DIRNAME}/../.." && pwd -P)
# shellcheck source=/dev/null # checked on its own
source "$ROOT/tests/runner/environment.sh"

# What else this machine does is no matter of the tests but of those that look at it.
export QUEENCELL_FORCE_POINT=1
# The loads of tests are too small for the optimising compiler or a large young generation to pay.
export LOADER_JAVA_OPTS='-XX:TieredStopAtLevel=1 -XX:NewSize=16m'
export QUEENCELL_WARM_UP_MS=0
# Only toolchain.bats installs a JDK, from its own server.
export QUEENCELL_INSTALL=0

# A folder of this test that the services' user can enter and write to, whoever runs the tests. It opens only the
# folders that bats has made: the one above them may be private.
open_folder() {
  FOLDER=$BATS_TEST_TMPDIR/open
  mkdir -p -- "$FOLDER"
  chmod 0777 -- "$FOLDER"
  local place=$FOLDER
  while [[ $place/ == "$BATS_RUN_TMPDIR"/* ]]; do
    chmod a+x -- "$place"
    place=${place%/*}
  done
}

# kill: refuses 0, 1 and their groups. systemd gives 0 as the pid of a unit that is down, and 0 means the caller's group.
kill() {
  local targets=$*
  if [[ $1 == -* ]]; then targets=${*:2}; fi
  if [[ " $targets " == *\ ?(-)[01]\ * ]]; then
    printf 'refused: kill %s\n' "$*" >&2
    return 1
  fi
  builtin kill "$@"
}

# eventually SECONDS COMMAND…: waits until it is true; fails the test when it never is.
eventually() {
  local deadline=$((SECONDS + $1 * ${QUEENCELL_PATIENCE:-1})) tries=0
  shift
  until "$@"; do
    if ((SECONDS >= deadline)); then
      printf 'never true: %s\n' "$*" >&2
      return 1
    fi
    if ((++tries < 10)); then sleep 0.05; else sleep 0.2; fi
  done
}

alive() { kill -0 "$1" 2>/dev/null; }
gone() { [[ ! -d /proc/$1 || $(awk "/^State:/ {print \$2}" "/proc/$1/status" 2>/dev/null) == Z ]]; }

# has TEXT: whether the last `run` printed it.
has() {
  if [[ $output != *"$1"* ]]; then
    printf 'expected to see: %s\nin: %s\n' "$1" "$output" >&2
    return 1
  fi
}

lacks() {
  if [[ $output == *"$1"* ]]; then
    printf 'expected not to see: %s\nin: %s\n' "$1" "$output" >&2
    return 1
  fi
}

# exits STATUS: whether the last `run` ended with it.
exits() {
  if [[ $status != "$1" ]]; then
    printf 'expected status %s, got %s with: %s\n' "$1" "$status" "$output" >&2
    return 1
  fi
}

# kit_shell TEXT: runs bash text with the kit's parts loaded and a cell's settings as `up` makes
# them, in a shell of its own.
kit_shell() {
  bash -c '
    source "$0/tools/lib/prelude.sh"
    SAY_AS=kit
    OPT_CELL_CPUS= OPT_CELL_MEM= OPT_ENFORCE= OPT_CAP= OPT_PG= OPT_HOME= OPT_PORT_BASE= OPT_BUILD=
    '"$1" "$ROOT"
}

# installed INSTALLER PACKAGE…: prints the folder in the user's cache, or in QUEENCELL_SQS_CLIENTS, that
# `INSTALLER FOLDER PACKAGE…` has filled in this run or an earlier one. A new version of a package gets a new folder.
installed() {
  local folder=${QUEENCELL_SQS_CLIENTS:-${XDG_CACHE_HOME:-$HOME/.cache}/queencell/clients}
  folder+=/$(tr -cs 'a-zA-Z0-9.\n' - <<<"$* $("${QUEENCELL_PYTHON:-python3}" --version)")
  mkdir -p -- "${folder%/*}"
  (
    flock 9
    [[ -e $folder/installed ]] || { rm -rf -- "$folder" && "$1" "$folder" "${@:2}" && : >"$folder/installed"; }
  ) 9>"$folder.lock" >&2 && printf '%s' "$folder"
}

with_pip() { "${QUEENCELL_PYTHON:-python3}" -m venv "$1" && "$1/bin/pip" --disable-pip-version-check -q install --no-compile "${@:2}"; }
with_npm() { npm install --prefix "$1" --silent --no-audit --no-fund --ignore-scripts "${@:2}"; }

# fake NAME: puts a program on PATH that writes its arguments, one a line and a blank line at the
# end of each call, to $FAKES/NAME.calls, and then runs the text on standard input.
fake() {
  FAKES=$BATS_TEST_TMPDIR/fakes
  mkdir -p -- "$FAKES"
  {
    printf '#!/usr/bin/env bash\n{ printf "%%s\\n" "$@"; echo; } >>%q\n' "$FAKES/$1.calls"
    cat
  } >"$FAKES/$1"
  chmod 0755 -- "$FAKES/$1"
  if [[ $PATH != "$FAKES":* ]]; then PATH=$FAKES:$PATH; fi
}
