#!/usr/bin/env bash
# unexpected-skips.sh LOG…: prints each skipped test in the logs of bats and of JUnit's launcher, unless
# expected-skips.txt allows its reason on this machine.
set -euo pipefail

where=always
if ((EUID == 0)); then where+='|root'; else where+='|user'; fi
if [[ -d /run/systemd/system ]]; then where+='|systemd'; fi
if (($(nproc) == 1)); then where+='|one-cpu'; fi

# The launcher prints the reason on the next indented line, also for a whole class.
awk -v where="^($where) " '
  function judge(test, reason, allowed) {
    for (allowed in expected) if (index(reason, allowed)) return
    print test ": " reason
  }
  function flush(reason) {
    if (pending != "") judge(pending, reason)
    pending = ""
  }
  NR == FNR {if (sub(where, "")) expected[$0]; next}
  FNR == 1 || / :: (SKIPPED|ABORTED)$/ {flush("")}
  /^\t/ {flush(substr($0, 2))}
  / :: (SKIPPED|ABORTED)$/ {pending = FILENAME ": " $0}
  /^ok [0-9]+ / && match($0, / # skip/) {judge(FILENAME ": " substr($0, 1, RSTART - 1), substr($0, RSTART + RLENGTH + 1))}
  END {flush("")}' "$(dirname -- "$0")/expected-skips.txt" "$@"
