#!/usr/bin/env bash
# The quick tier, for everyday work: compiles everything, and runs the classes named *Test side by side. They
# need no database and no cell: units, the simulation, architecture and tidiness. Error Prone would take most of the
# time, and runs in all.sh.
set -euo pipefail
cd -- "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/.."
source tests/jobs.sh
source tests/maven.sh

SLOW_MODULES=(http broker)
# These run whole loads in real time.
LEFT_OUT='/loader/.*ModeTest\.java$'

if (($# > 0)); then SAID_STATUS=2 die 'it takes no arguments; CONTRIBUTING.md says how to run a part of the tests'; fi
need_programs mvn
use_jdk

printf 'Compiling, then %d to %d jobs at once; the logs are in %s\n' "$JOBS_AT_ONCE" "$JOBS_MAX" "$JOB_LOGS"
touch -- "$UNCHECKED_CLASSES"
start_build_job test -Djavac.checks=-proc:none
finish_jobs
for module in "${SLOW_MODULES[@]}" $(modules_but "${SLOW_MODULES[@]}"); do
  classes=$(test_classes "$module" Test | LEFT_OUT=$LEFT_OUT awk '$0 !~ ENVIRON["LEFT_OUT"]' | paste -sd ,)
  if [[ -n $classes ]]; then start_java_job "${module##*/}" "$module" "$classes"; fi
done
finish_jobs
printf 'all passed in %d s\n' "$SECONDS"
