#!/usr/bin/env bash
# Installs a missing JDK or Maven for the tests. It runs as a separate process, because the prelude clears the environment.
# shellcheck source=/dev/null # checked on its own
source "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/../tools/lib/prelude.sh"

install_missing javac
