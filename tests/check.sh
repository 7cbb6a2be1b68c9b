#!/usr/bin/env bash
# Checks a clone on any Linux machine, without root: builds the jars, and runs the unit tests, the main integration tests
# on a real PostgreSQL, and one whole cell under load. Installs a missing JDK or Maven as vm-cell.sh does.
set -euo pipefail
cd -- "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/.."
source tests/jobs.sh
source tests/maven.sh

SLOW_MODULES=(broker http proxy)
# With this package, the broker's job would outlast all others.
SIMULATIONS=/broker/engine/

if (($# > 0)); then SAID_STATUS=2 die 'it takes no arguments; CONTRIBUTING.md says how to run other tests'; fi
need_programs git
build package
start_job whole-cell tests/whole-cell.sh
mapfile -t classes < <(check_classes broker | grep -F "$SIMULATIONS" | selecting)
if ((${#classes[@]} > 0)); then start_java_job check-simulations broker "${classes[@]}"; fi
for module in "${SLOW_MODULES[@]}" $(modules_but "${SLOW_MODULES[@]}"); do
  mapfile -t classes < <(check_classes "$module" | grep -vF "$SIMULATIONS" | selecting)
  if ((${#classes[@]} > 0)); then start_java_job "check-${module##*/}" "$module" "${classes[@]}"; fi
done
finish_jobs
