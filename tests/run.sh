#!/usr/bin/env bash
# Runs the tests of the scripts side by side: lint.sh and every .bats file in scripts/. Needs the jars,
# and installs nothing. `tests/run.sh FILE…` runs only those .bats files.
set -euo pipefail
cd -- "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/.."
source tests/jobs.sh

need_programs python3 bats shellcheck shfmt
if (($# == 0)); then set -- "${SLOW_SCRIPT_TESTS[@]}" "${QUICK_SCRIPT_TESTS[@]}"; fi
start_script_jobs "$@"
start_job lint tests/lint.sh
finish_jobs
