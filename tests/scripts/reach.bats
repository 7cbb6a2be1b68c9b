#!/usr/bin/env bats
# What `tests/all.sh --since` selects, in a small repository with the real poms. Nothing is built.

load kit

# file PATH [TEXT]
file() { mkdir -p -- "${1%/*}" && printf '%s\n' "${2:-}" >>"$1"; }
commit() { git add -A && git -c user.name=test -c user.email=test@localhost commit -q -m step; }

setup() {
  cd "$BATS_TEST_TMPDIR" || return
  (cd "$ROOT" && cp -R --parents .gitignore pom.xml ./*/pom.xml {client,lib,tests,tools}/*/pom.xml tests/*.sh tests/runner tools/lib "$BATS_TEST_TMPDIR")
  for module in broker proxy tools/measure; do file "$module/src/test/java/OneTest.java"; done
  file proxy/src/test/java/PageIT.java docs/reader/page.md
  file tests/end-to-end/src/test/java/tidy/TidyTest.java
  file broker/src/main/java/Old.java
  file tests/scripts/chaos.bats 'load cells'
  file tests/scripts/commands.bats 'load cells'
  file tests/scripts/jdk.bats
  git init -q && commit
}

# runs LIST: that is all that the changes since BASE reach.
runs() {
  run tests/all.sh --since "${BASE:-HEAD}" --list
  exits 0
  output=$output$'\n' has "To run: $1"$'\n'
}

@test "the core of a service reaches all its tests, and the rest is named" {
  file broker/src/test/java/dev/queencell/broker/features/kv/KvIT.java
  commit
  file broker/src/main/java/dev/queencell/broker/spool/New.java
  runs 'broker (2), commands.bats, error-prone, spotless, tests/end-to-end (1)'
  has 'does not reach them: chaos.bats, jdk.bats, languages, lint, proxy (2), tools/measure (1)'
}

@test "a feature reaches its tests, and those of the features that import it, however far" {
  main=broker/src/main/java/dev/queencell/broker/features tests=${main/main/test}
  file "$main/timers/Old.java" 'import dev.queencell.broker.features.entries.Old;'
  file "$main/sqs/Old.java" 'import dev.queencell.broker.features.timers.Old;'
  for test in entries/EntriesIT timers/TimersIT sqs/SqsIT fetch/FetchIT ../spool/SpoolIT; do file "$tests/$test.java"; done
  commit
  file "$main/entries/New.java"
  runs 'broker (4), commands.bats, error-prone, spotless, tests/end-to-end (1)'
  has 'does not reach them: FetchIT, SpoolIT, chaos.bats'
  commit
  file "$main/sqs/Old.java"
  runs 'broker (2), commands.bats, error-prone, spotless, tests/end-to-end (1)'
  has 'does not reach them: EntriesIT, FetchIT, SpoolIT, TimersIT, chaos.bats'
}

@test "a folder of a service reaches the tests elsewhere that name it, and SQL the tests of growth" {
  file proxy/src/test/java/dev/queencell/proxy/features/sqs/PlanIT.java
  for test in endtoend/ConsoleSqsIT endtoend/MoveIT growth/CostIT; do file "tests/end-to-end/src/test/java/dev/queencell/$test.java"; done
  file tests/scripts/sqs.bats 'load cells'
  commit
  file broker/src/main/java/dev/queencell/broker/features/sqs/New.java
  runs 'broker (1), commands.bats, error-prone, proxy (1), spotless, sqs.bats, tests/end-to-end (2)'
  commit
  file broker/src/main/resources/dev/queencell/broker/features/move/copy.sql
  runs 'broker (1), commands.bats, tests/end-to-end (3)'
}

@test "a folder of a service reaches the journeys that test it under another name" {
  file tests/scripts/cells.bats 'load cells'
  commit
  file state-db/src/main/java/dev/queencell/state/features/move/New.java
  runs 'cells.bats, commands.bats, error-prone, spotless, tests/end-to-end (1)'
}

@test "every listed journey exists" {
  # shellcheck disable=SC2016 # text for another shell
  for name in $(bash -c 'source tests/runner/reach.sh && echo "${JOURNEYS[*]}"'); do find "$ROOT/tests" -name "$name" | grep .; done
  [[ -n $name ]]
}

@test "a library reaches the modules that depend on it, however far" {
  file lib/platform/src/main/resources/text
  commit
  BASE=HEAD~ runs 'broker (1), chaos.bats, commands.bats, proxy (2), tests/end-to-end (1), tools/measure (1)'
}

@test "a page reaches its readers, and a moved file counts in both places" {
  file docs/reader/other.md
  runs 'tests/end-to-end (1)'
  file docs/reader/page.md
  runs 'proxy (1), tests/end-to-end (1)'
  git mv broker/src/main/java/Old.java tools/measure/src/test/java/
  runs 'broker (1), commands.bats, error-prone, proxy (1), spotless, tests/end-to-end (1), tools/measure (1)'
}

@test "a script reaches all bats files, and an unknown file everything" {
  file tools/new.sh
  runs 'chaos.bats, commands.bats, jdk.bats, lint, tests/end-to-end (1)'
  file 'new folder/file'
  run tests/all.sh --since HEAD --list
  has 'No rule narrows what new folder/file reaches'
  lacks 'Left out'
}

@test "no change runs nothing, and what is no commit is refused" {
  run tests/all.sh --since HEAD
  exits 0
  lacks Building
  for ref in nothing --all ''; do
    run tests/all.sh --since "$ref"
    exits 2
    has "--since is '$ref'; it takes a commit"
  done
  run tests/all.sh --since
  exits 2
}
