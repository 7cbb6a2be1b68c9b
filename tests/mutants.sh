#!/usr/bin/env bash
# Mutation testing with PIT: changes the rules of some classes one at a time, and lists the changes that no test notices.
# Run it after `tests/check.sh --quick` has built the classes. CLASSES and TESTS are lists of simple names or globs:
#
#   tests/mutants.sh broker MessageAcks,AckRules 'EngineModelTest,OpenMessages*Test'
set -euo pipefail
cd -- "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/.."
# shellcheck source=/dev/null # checked on its own
source tools/lib/say.sh
source tests/runner/maven.sh

# Each mutant that survives runs all tests that reach it, so a simulation gets only a few histories.
HISTORIES=5

if (($# < 3)); then SAID_STATUS=2 die 'usage: tests/mutants.sh MODULE CLASSES TESTS [PIT-OPTION…]'; fi
if [[ ! -e $1/$CLASS_PATH_FILE ]]; then die "$1 is no built module; run tests/check.sh --quick first"; fi
use_jdk
out=$PWD/$1/target/mutants
mkdir -p -- "$out"
tools/lib/proxied-maven.sh mvn -B -q -N -P mutants dependency:build-classpath -DincludeScope=runtime -Dmdep.outputFile="$out/pit"
jvm_flags=$(sed -n 's:.*<test.jvmFlags>\(.*\)</test.jvmFlags>:\1:p' pom.xml)
env -C "$1" TEST_BREADTH=0 "$JAVA_HOME/bin/java" -XX:+UseSerialGC -cp "$(<"$out/pit")" org.pitest.mutationtest.commandline.MutationCoverageReport \
  --classPath "$(class_path "$1" | tr : ,)" --mutableCodePaths "$PWD/$1/target/classes" --sourceDirs src/main/java \
  --targetClasses "*.${2//,/,*.}" --targetTests "*.${3//,/,*.}" --excludedGroups breadth \
  --jvmArgs "${jvm_flags// /,},-ea,-Dqueencell.histories=$HISTORIES" --reportDir "$out" --outputFormats CSV,HTML "${@:4}"
awk -F , '$6 ~ /SURVIVED|NO_COVERAGE/ { sub(/.*\./, "", $3); print $1 ":" $5, $4, $3, $6 }' "$out/mutations.csv"
printf 'The report is %s/index.html\n' "$out"
