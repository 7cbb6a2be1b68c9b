#!/usr/bin/env bash
# Runs one Java test class or method, without the format check and Error Prone. It can also run one file of the
# scripts' tests, against the jars that are already built:
#
#   tests/one.sh [MODULE] CLASS[#METHOD] [-DNAME=VALUE…]
#   tests/one.sh NAME.bats [BATS-OPTION…]
#
# Maven only copies the resources and writes the class paths; javac compiles each changed module as a whole. Checksums
# decide what has changed, because modification times miss a file that was moved back. The test and the test sources
# that it uses are compiled each time, which costs a fraction of compiling all tests of the module.
set -euo pipefail
cd -- "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/.."
# shellcheck source=/dev/null # checked on its own
source tools/lib/linux.sh && source tools/lib/say.sh
source tests/runner/maven.sh

# In each module. Maven's `classes` there holds only resources, and javac's output goes to `compiled`.
FOLDER=target/one
# What the poms take as resources from outside of src/main.
OTHER_RESOURCES=(LICENSE docs/developers client/python client/typescript)
mapfile -t MODULES < <(modules_but '')

refuse() { SAID_STATUS=2 die "$1; usage: tests/one.sh [MODULE] CLASS[#METHOD] [-DNAME=VALUE…], or NAME.bats [BATS-OPTION…]"; }

# sum_of FIND-ARGUMENT…: one checksum of these files' names and contents. A missing folder has no files.
sum_of() { { find "$@" -type f -exec cksum {} + 2>/dev/null || true; } | sort | cksum; }

# own_class_path MODULE: the module, and what its tests depend on.
own_class_path() { sed -E "s,([^:]*/$FOLDER)/classes,\1/compiled:&,g" <<<"$PWD/$1/$FOLDER/classes:$(<"$1/$FOLDER/class-path")"; }

compile() {
  "$JAVA_HOME/bin/javac" -J-XX:TieredStopAtLevel=1 -J-XX:+UseSerialGC -J-Xms1g -J-XX:+UseTransparentHugePages -J-Xlog:pagesize=off \
    -encoding UTF-8 -g -parameters -proc:none -nowarn "$@"
}

# run_maven MODULE: unless no pom and no resource has changed since it last ran for that module.
run_maven() {
  local sum
  sum=$(sum_of pom.xml "${MODULES[@]/%//pom.xml}" "${MODULES[@]/%//src/main}" "${OTHER_RESOURCES[@]}" ! -name '*.java' ! -name '*.pyc')$PWD
  if ! grep -qsxF -- "$sum" "$FOLDER/maven.sum"; then rm -rf -- "${MODULES[@]/%//$FOLDER/classes}" "${MODULES[@]/%//$FOLDER/class-path}"; fi
  mkdir -p -- "$FOLDER"
  say "$sum" >"$FOLDER/maven.sum"
  if [[ -e $1/$FOLDER/class-path ]]; then return 0; fi
  tools/lib/proxied-maven.sh mvn -B -q -pl "$1" -am compile dependency:build-classpath -Dmaven.main.skip \
    -Dbuild.folder="$FOLDER" -Dmdep.outputFile="$FOLDER/class-path" >"$WORK/maven.log" 2>&1 || die_with_log 'Maven failed' "$WORK/maven.log" "mvn -pl $1 -am compile"
}

# compile_modules MODULE: that module and those that it needs. The pom lists each module after those that its main
# sources use, so a module's classes are valid while its sources and those of all modules before it are the same.
compile_modules() {
  local module out sum='' needed
  needed=$(own_class_path "$1")
  # A pom may exclude a module that one of its dependencies needs to compile.
  for module in $(modules_but '' | tac); do
    if [[ $needed == *"$PWD/$module/$FOLDER/"* ]]; then needed+=$(own_class_path "$module"); fi
  done
  for module in "${MODULES[@]}"; do
    out=$PWD/$module/$FOLDER/compiled
    sum=$(cksum <<<"$sum $(sum_of pom.xml "$module"/{pom.xml,src/main/java})")
    if [[ $needed != *"$out"* || ! -d $module/src/main/java ]] || grep -qsxF -- "$sum" "$out.sum"; then continue; fi
    rm -rf -- "$out" "$out.sum"
    find "$module/src/main/java" -name '*.java' >"$WORK/sources"
    compile -d "$out" --class-path "$(own_class_path "$module")" "@$WORK/sources"
    say "$sum" >"$out.sum"
  done
}

if [[ ${1:-} == *.bats ]]; then
  if [[ ! -f tests/scripts/${1##*/} ]]; then refuse "tests/scripts has no ${1##*/}"; fi
  need_programs python3 bats
  exec bats --timing "${@:2}" "tests/scripts/${1##*/}"
fi

searched=("${MODULES[@]}")
if [[ -n ${1:-} && -f $1/pom.xml ]]; then searched=("${1%/}") && shift; fi
if [[ ! ${1:-} =~ ^([A-Za-z0-9_]+)(#([A-Za-z0-9_]+))?$ ]]; then refuse 'it takes the simple name of a test class'; fi
class=${BASH_REMATCH[1]} method=${BASH_REMATCH[3]}
shift
for option in "$@"; do
  if [[ $option != -D?* ]]; then refuse "'$option' is no system property"; fi
done
mapfile -t sources < <(find "${searched[@]/%//src/test/java}" -name "$class.java" 2>/dev/null)
if ((${#sources[@]} == 0)); then refuse "there is no test class $class"; fi
module=${sources[0]%%/src/*}
for source in "${sources[@]}"; do
  if [[ $source != "$module"/src/* ]]; then refuse "both $module and ${source%%/src/*} have a $class"; fi
done

tests/install-toolchain.sh
use_jdk
WORK=$(mktemp -d)
trap 'rm -rf -- "$WORK"' EXIT

# One run builds at a time.
exec 8<tests/one.sh
flock 8
run_maven "$module"
compile_modules "$module"
exec 8<&-

# The architecture tests tell tests from the product by this folder's name.
test_classes=$WORK/target/test-classes
class_path=$test_classes:$PWD/$module/src/test/resources:$(own_class_path "$module")
compile -d "$test_classes" --source-path "$module/src/test/java" --class-path "$class_path" "${sources[@]}"
mapfile -t selection < <(printf '%s\n' "${sources[@]#*/src/test/java/}" | selecting)
env -C "$module" "$JAVA_HOME/bin/java" "${TEST_JVM_FLAGS[@]}" "$@" -cp "$class_path" "${LAUNCHER[@]}" --config "jqwik.database=$WORK/jqwik" \
  "${selection[@]}" ${method:+--include-methodname ".*#$method"}
