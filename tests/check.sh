#!/usr/bin/env bash
# Checks a clone on any Linux machine, without root: builds the jars, and runs the unit tests, the main integration tests
# on a real PostgreSQL, and one whole cell under load. Installs a missing JDK or Maven as vm-cell.sh does.
# `--quick` builds no jars, and runs only the classes named *Test, which need no database and no cell. Those are the unit
# tests, the simulation, the architecture tests and the repository's lint.
set -euo pipefail
cd -- "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/.."
source tests/runner/jobs.sh
source tests/runner/maven.sh

TEST_BREADTH=0

case $* in
  '')
    build package
    start_check_jobs
    ;;
  --quick)
    build test-compile
    start_quick_jobs
    ;;
  *) SAID_STATUS=2 die 'it takes only --quick; docs/contributors/testing.md says how to run other tests' ;;
esac
finish_jobs
