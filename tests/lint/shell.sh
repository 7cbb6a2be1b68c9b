#!/usr/bin/env bash
# Checks the scripts and their tests with shellcheck and shfmt.
set -euo pipefail
cd -- "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/../.."

mapfile -t scripts < <(find ./*.sh .ci tools tests packaging -name '*.sh' -o -path .ci/run | sort)
mapfile -t tests < <(find tests packaging -name '*.bats' | sort)
# SC2034, SC2154: the parts in tools/lib share variables, and shellcheck looks at one file at a time.
shellcheck --external-sources --exclude=SC2034,SC2154 -- "${scripts[@]}"
shellcheck --external-sources --exclude=SC2154 -- "${tests[@]}" tests/scripts/*.bash
shfmt -i 2 -ci -d "${scripts[@]}" tests/scripts/*.bash
shfmt -i 2 -ci -ln bats -d "${tests[@]}"
# Only the peers' load program needs Go.
if command -v gofmt >/dev/null; then gofmt -d tests/bench/peers/load | diff /dev/null -; fi
printf 'shellcheck and shfmt: %d scripts, %d test files, clean\n' "${#scripts[@]}" "${#tests[@]}"
