#!/usr/bin/env bash
# The quick tier, for everyday work: compiles everything, and runs the tests that need no database and no cell.
# These are the classes named *Test: units, the simulation, architecture and tidiness. Arguments go to Maven.
set -euo pipefail
cd -- "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/.."
source tests/jobs.sh

need_programs mvn
use_jdk
printf 'Compiling and testing; the log is %s/quick.log\n' "$JOB_LOGS"
start_job quick mvn -B --fail-at-end -T1C test -Dmaven.compiler.fork=false -Dspotless.check.skip -Dtest.tmpdir="$TMPDIR" "$@"
finish_jobs
