#!/usr/bin/env bats
# .ci/run and tests/check.sh, in a small repository with the real runner. Maven and Java only record their calls.
# shellcheck disable=SC2016 # text for other shells: $ is meant literally

load kit

# file PATH TEXT
file() { mkdir -p -- "${1%/*}" && printf '%s\n' "$2" >"$1" && chmod +x "$1"; }

ran() { sed 's/.*[.]//' classes | sort | xargs; }

setup() {
  cd "$BATS_TEST_TMPDIR" || return
  (cd "$ROOT" && cp -R --parents .ci pom.xml tests/*.sh tests/runner tools/lib "$BATS_TEST_TMPDIR")
  for script in .ci/install tests/{lint/shell,runner/whole-cell,lint/error-prone,lint/languages,scripts/seed-home}; do file "$script.sh" '#!/bin/sh'; done
  for class in UnitTest MigrationsIT OtherIT; do file "broker/src/test/java/a/$class.java" ''; done
  file broker/src/test/java/a/HeapIT.java @RunsAlone
  file broker/src/test/java/a/WideIT.java @Breadth
  file broker/src/test/java/a/WideHeapIT.java $'@RunsAlone\n@Breadth'
  file tests/end-to-end/src/test/java/a/tidy/TidyTest.java ''
  file tests/end-to-end/target/test-class-path ''
  file tests/scripts/wide.bats '# bats file_tags=breadth'
  file broker/target/test-class-path ''
  file tests/scripts/one.bats ''
  file jdk/release 'JAVA_VERSION="25"'
  file jdk/bin/javac ''
  file jdk/bin/java '#!/bin/sh
    echo "$*" | grep -o "class=[^ ]*" >>"$BATS_TEST_TMPDIR/classes"
    echo "$TEST_BREADTH $*" >>"$BATS_TEST_TMPDIR/calls"
    env >"$BATS_TEST_TMPDIR/java.env"
    echo "[ 1 tests successful ]"
    case $* in *UnitTest*) printf "%b\n" "${UNIT_SAYS:-}" ;; esac'
  fake mvn <<<'exit "${BUILD_STATUS:-0}"'
  fake bats <<<'echo "ok 1 a script${BATS_SAYS:-}"'
  export JAVA_HOME=$PWD/jdk QUEENCELL_TEST_JOBS=9
}

@test "the gate builds once, runs each class once and the heap's test last, and accepts a listed skip" {
  BATS_SAYS=' # skip not a machine for it; tools/test-systemd.sh makes one' run .ci/run
  exits 0
  [[ ${lines[-1]} == '4 passed, 0 failed' ]]
  [[ $(ran) == 'HeapIT MigrationsIT OtherIT TidyTest UnitTest' && $(tail -n 1 classes) == class=a.HeapIT ]]
  [[ $(grep -c '^0 .*--exclude-tag breadth' calls) == 4 ]]
  grep -qx '!breadth' "$FAKES/bats.calls"
  [[ $(grep -cx package "$FAKES/mvn.calls") == 1 ]]
}

@test "the gate ends with each job's CPU time, the dearest first" {
  file tests/runner/cpu-time.py '#!/bin/sh
    case $1 in */tidy.cpu) echo 9 ;; */one.bats.cpu) echo 80 ;; */build.cpu) echo 11 ;; *) echo 0 ;; esac >"$1"
    shift && exec "$@"'
  run .ci/run
  exits 0
  [[ $(grep -A 4 '^=== CPU time' <<<"$output" | tail -n +2 | xargs) == '80 s 80% one.bats 11 s 11% build 9 s 9% tidy 0 s 0% '* ]]
}

@test "--all adds the breadth" {
  .ci/run --all
  [[ $(ran) == 'HeapIT MigrationsIT OtherIT TidyTest UnitTest WideHeapIT WideIT' ]]
  run cat calls "$FAKES/bats.calls"
  has wide.bats
  lacks breadth
}

@test "check.sh leaves out the tests that need git, and with --quick those that need a database" {
  tests/check.sh
  [[ $(ran) == 'MigrationsIT UnitTest' ]]
  rm classes
  tests/check.sh --quick
  [[ $(ran) == 'TidyTest UnitTest' && $(grep -xE 'package|test-compile' "$FAKES/mvn.calls" | xargs) == 'package test-compile' ]]
}

@test "no job gets the caller's settings for a cell" {
  TEST_ENVIRONMENT_CLEARED='' QUEENCELL_PG=theirs QUEEN_URL=theirs PG_HOST=theirs QUEENCELL_TEST_SEED=7 tests/check.sh
  run grep -E '^(QUEEN|PG)' java.env
  has QUEENCELL_TEST_SEED=7
  lacks theirs
}

@test "--only repeats the named jobs, and refuses a name that no job has" {
  run .ci/run --no-build --only 'tidy|one.bats'
  exits 0
  [[ $(ran) == TidyTest && ${lines[-1]} == '2 passed, 0 failed' && ! -e target/test-logs/build.log ]]
  run .ci/run --only nothing
  exits 1
  has 'no job has that name'
}

@test "a skip that is not listed fails the run, in bats and in JUnit" {
  BATS_SAYS=' # skip no browser' UNIT_SAYS='A :: ABORTED\n\tno network\nB > b() :: SKIPPED\n\tReason: disabled' run .ci/run
  exits 1
  has 'a script: no browser'
  has 'A :: ABORTED: no network'
  [[ ${lines[-1]} == '4 passed, 3 failed' ]]
}

@test "a failed test fails the run after the other jobs; a failed build ends it at once" {
  BUILD_STATUS=1 run .ci/run
  exits 1
  [[ ! -e classes ]]
  UNIT_SAYS='[ 2 tests failed ]' run .ci/run
  exits 1
  [[ ${lines[-2]} == 'FAILED: check-broker' && ${lines[-1]} == '5 passed, 2 failed' ]]
}
