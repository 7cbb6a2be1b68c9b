#!/usr/bin/env bash
# Checks a clone on any Linux machine, without root: builds the jars, and runs the unit tests, the main integration tests
# on a real PostgreSQL, and one whole cell under load. Installs a missing JDK or Maven as vm-cell.sh does.
set -euo pipefail
cd -- "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/.."
source tests/jobs.sh
source tests/maven.sh

TEST_BREADTH=0

if (($# > 0)); then SAID_STATUS=2 die 'it takes no arguments; docs/contributors/testing.md says how to run other tests'; fi
build package
start_check_jobs
finish_jobs
