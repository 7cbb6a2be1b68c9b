#!/usr/bin/env bash
# For everyday work: compiles everything, and runs the classes named *Test side by side. They need no database and no
# cell: unit tests, the simulation, the architecture tests and the repository's lint. Error Prone would take most of the
# time, and runs in all.sh.
set -euo pipefail
cd -- "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/.."
source tests/jobs.sh
source tests/maven.sh

SLOW_MODULES=(lib/http broker)
TEST_BREADTH=0

if (($# > 0)); then SAID_STATUS=2 die 'it takes no arguments; docs/contributors/testing.md says how to run a part of the tests'; fi
build test-compile
for module in "${SLOW_MODULES[@]}" $(modules_but "${SLOW_MODULES[@]}"); do
  mapfile -t classes < <(quick_classes "$module" | selecting)
  if ((${#classes[@]} > 0)); then start_java_job "${module##*/}" "$module" "${classes[@]}"; fi
done
finish_jobs
