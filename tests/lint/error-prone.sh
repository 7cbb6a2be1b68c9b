#!/usr/bin/env bash
# Runs Error Prone on the named Java files, or on all, after the build of tests/all.sh. Maven would load and warm up
# Error Prone anew for the main and the test sources of each module, which takes twice the CPU time of one run of javac.
set -euo pipefail
cd -- "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/../.."
# shellcheck source=/dev/null # checked on its own
source tools/lib/say.sh
source tests/runner/maven.sh
use_jdk

WORK=$(mktemp -d)
trap 'rm -rf -- "$WORK"' EXIT

mapfile -t modules < <(modules_but '')
if (($# == 0)); then
  for module in "${modules[@]}"; do find "$module/src" -regex "$module/src/[a-z]*/java/.*\.java"; done
else
  printf '%s\n' "$@"
fi | sort | awk -F /java/ '!(/package-info/ && described[$2]++)' >"$WORK/sources"
if [[ ! -s $WORK/sources ]]; then exit 0; fi

tools/lib/proxied-maven.sh mvn -B -q -N -P error-prone dependency:build-classpath -DincludeScope=runtime -Dmdep.outputFile="$WORK/error-prone"
class_path=$(for module in "${modules[@]}"; do class_path "$module" | tr : '\n'; done | awk '!seen[$0]++' | paste -sd :)
mapfile -t jvm_flags <.mvn/jvm.config
# shellcheck disable=SC2206 # a list of flags
jvm_flags+=(-XX:+UseSerialGC -Xms1g -Xmx3g $HUGE_PAGES)
# With -Werror, the first class that has a warning would be the last one checked.
"$JAVA_HOME/bin/javac" "${jvm_flags[@]/#/-J}" -encoding UTF-8 -proc:none -implicit:none -XDcompilePolicy=simple \
  --should-stop=ifError=FLOW "$(sed -n 's:.*<javac.checks>\(-Xplugin.*\)</javac.checks>:\1:p' pom.xml)" \
  --processor-path "$(<"$WORK/error-prone")" --class-path "$class_path" -d "$WORK" "@$WORK/sources" 2>&1 | tee "$WORK/said"
if grep -q 'warning: ' "$WORK/said"; then exit 1; fi
printf 'Error Prone: %d files, clean\n' "$(wc -l <"$WORK/sources")"
