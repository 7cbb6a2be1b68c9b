#!/usr/bin/env bash
# released-libraries.sh [COMMIT] [BATS-OPTION…]: runs the library tests of releases, unchanged, on the jars of this
# checkout. A release gives the tests, their drivers, and the programs of its manual and examples. The checkout gives
# the cell, the libraries, and the fixtures that start cells.
# Without a commit it takes the releases of released-libraries.txt, and only the tests that have been changed or dropped
# since: libraries.bats runs the others. With a commit it runs all tests of that release, but for those that may fail.
set -euo pipefail
cd -- "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/.."
LIST=tests/released-libraries.txt

FOLDER=$(mktemp -d)
trap 'rm -rf -- "$FOLDER"' EXIT
TREES=() FILES=()

# add_release NAME COMMIT [NEWER-TREE…]: makes the release's tree, without the tests that the newer trees run.
add_release() {
  local tree=$FOLDER/$1 entry picked
  local -a paths
  mkdir -p -- "$tree/tests"
  cp -R tests/scripts "$tree/tests/"
  rm -r -- "$tree"/tests/scripts/{libraries*,examples.bash}
  mapfile -t paths < <(git ls-tree --name-only "$2" README.md docs examples client/src/test \
    tests/scripts/{libraries{,.bash,.bats},examples.bash})
  git archive "$2" "${paths[@]}" | tar -x -C "$tree"
  for entry in * client/*; do
    if [[ ! -e $tree/$entry ]]; then ln -s -- "$PWD/$entry" "$tree/$entry"; fi
  done
  picked=$(tests/pick-released-tests.py "$LIST" "$tree" "${@:3}")
  printf '%s\n' "$picked" >"$tree/tests/scripts/libraries.bats"
  TREES+=("$tree")
  if [[ $picked == *'@test "'* ]]; then FILES+=("$tree/tests/scripts/libraries.bats"); fi
}

if [[ ${1:--} == -* ]]; then
  while read -r name commit; do
    if git cat-file -e "$commit^{commit}" 2>/dev/null; then
      add_release "$name" "$commit" "$PWD" "${TREES[@]}"
    else
      printf '# this checkout lacks the commit %s of release %s\n' "$commit" "$name"
    fi
  done < <(grep '^[0-9]' "$LIST")
else
  wanted=$(git rev-parse --verify "$1^{commit}") release=${wanted:0:8}
  while read -r name commit; do
    if [[ $wanted == "$commit"* ]]; then release=$name; fi
  done < <(grep '^[0-9]' "$LIST")
  add_release "$release" "$wanted"
  shift
fi
if ((${#FILES[@]} > 0)); then bats "$@" "${FILES[@]}"; fi
