#!/usr/bin/env bats
# What `tests/all.sh --since` selects, in a small repository with the real poms. Nothing is built.

load kit

# file PATH [TEXT]
file() { mkdir -p -- "${1%/*}" && printf '%s\n' "${2:-}" >>"$1"; }
commit() { git add -A && git -c user.name=test -c user.email=test@localhost commit -q -m step; }

setup() {
  cd "$BATS_TEST_TMPDIR" || return
  (cd "$ROOT" && cp -R --parents .gitignore pom.xml ./*/pom.xml {client,lib,tests,tools}/*/pom.xml tests/*.sh tools/lib "$BATS_TEST_TMPDIR")
  for module in broker proxy tools/measure; do file "$module/src/test/java/OneTest.java"; done
  file proxy/src/test/java/PageIT.java docs/reader/page.md
  file tests/end-to-end/src/test/java/tidy/TidyTest.java
  file broker/src/main/java/Old.java
  file tests/scripts/chaos.bats 'load cells'
  file tests/scripts/unknown.bats 'load cells'
  file tests/scripts/jdk.bats
  git init -q && commit
}

# runs LIST: that is all that the changes since BASE reach.
runs() {
  run tests/all.sh --since "${BASE:-HEAD}" --list
  exits 0
  output=$output$'\n' has "To run: $1"$'\n'
}

@test "a service reaches its own tests and unknown ones, and the rest is named" {
  file broker/src/main/java/New.java
  runs 'broker (1), error-prone, spotless, tests/end-to-end (1), unknown.bats'
  has 'touch their subject: chaos.bats, proxy (2)'
  has 'does not reach them: jdk.bats, languages, lint, tools/measure (1)'
}

@test "a costly test of a service runs when the change touches its subject, or when the subject is gone" {
  main=broker/src/main/java/dev/queencell/broker tests=broker/src/test/java
  for package in spool message kv; do file "$main/$package/Old.java"; done
  file "$tests/SpoolIT.java" 'class SpoolIT'
  commit
  file "$main/kv/Old.java"
  runs 'broker (1), error-prone, spotless, tests/end-to-end (1), unknown.bats'
  has 'touch their subject: SpoolIT, chaos.bats'
  for path in "$main/spool/Old.java" "$main/BrokerMain.java" "$tests/SpoolIT.java"; do
    commit
    file "$main/kv/Old.java" && file "$path"
    runs 'broker (2), error-prone, spotless, tests/end-to-end (1), unknown.bats'
  done
  git mv "$main"/{spool,renamed} && commit
  file "$main/kv/Old.java"
  runs 'broker (2), error-prone, spotless, tests/end-to-end (1), unknown.bats'
}

@test "a library reaches the modules that depend on it, however far" {
  file lib/platform/src/main/resources/text
  commit
  BASE=HEAD~ runs 'broker (1), chaos.bats, proxy (2), tests/end-to-end (1), tools/measure (1), unknown.bats'
}

@test "a page reaches its readers, and a moved file counts in both places" {
  file docs/reader/other.md
  runs 'tests/end-to-end (1)'
  file docs/reader/page.md
  runs 'proxy (1), tests/end-to-end (1)'
  git mv broker/src/main/java/Old.java tools/measure/src/test/java/
  runs 'broker (1), error-prone, proxy (1), spotless, tests/end-to-end (1), tools/measure (1), unknown.bats'
}

@test "a script reaches all bats files, and an unknown file everything" {
  file tools/new.sh
  runs 'chaos.bats, jdk.bats, lint, tests/end-to-end (1), unknown.bats'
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
