#!/usr/bin/env bats
# tests/lint/languages.sh in a small repository of the test's own.

load kit

# file PATH LINE…
file() {
  mkdir -p -- "${1%/*}"
  printf '%s\n' "${@:2}" >"$1"
}

@test "a file that the list does not name is linted, and type-checked unless it is a test" {
  cd "$BATS_TEST_TMPDIR"
  git init -q
  (cd "$ROOT" && cp -R --parents tests/lint tools/lib lib/console/{.prettierrc,tsconfig.json} "$BATS_TEST_TMPDIR")
  file lib/console/src/main/resources/page.js 'export const page = 1;'
  file tools/old.py 'import os'
  file tools/old.js 'debugger;'
  printf '%s\n' tools/old.{py,js} peer/old.go >tests/lint/exempt.txt
  file tools/new.py 'COUNT: int = "one"'
  file tests/new.py 'import os' '' 'COUNT: int = "one"'
  file tools/new.mjs '/** @type {number} */' 'export const count = process.cwd();'
  file tools/unchecked.mjs '// @ts-nocheck' 'export const count = 1;'
  file tests/new.mjs 'export const same = (a) => a == 1;'
  if command -v go >/dev/null; then
    file peer/go.mod 'module peer' 'go 1.27'
    for name in old new; do file "peer/$name.go" 'package peer' '' "func ${name^}(n int) { n = n }"; done
  fi
  run tests/lint/languages.sh
  exits 1
  has 'tests/new.py:1:8: F401'
  has 'tools/new.py:1: error: Incompatible types'
  lacks 'tests/new.py:3'
  has "tools/new.mjs(2,14): error TS2322: Type 'string' is not assignable"
  has '@ts-nocheck in tools/unchecked.mjs'
  has 'tests/new.mjs:1:'
  lacks 'tests/new.mjs('
  lacks old.
  if command -v go >/dev/null; then has 'self-assignment of n'; fi
}
