#!/usr/bin/env bash
# released-libraries.sh COMMIT [BATS-OPTION…]: runs the library tests of that release, unchanged, on the jars of this
# checkout. The release gives the tests, their drivers, and the programs of its manual and examples. The checkout gives
# the cell, the libraries, and the fixtures that start cells.
set -euo pipefail
cd -- "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/.."
release=${1:?give the commit of a release}

tree=$(mktemp -d)
trap 'rm -rf -- "$tree"' EXIT
mkdir -- "$tree/tests"
cp -R tests/scripts "$tree/tests/"
rm -r -- "$tree"/tests/scripts/{libraries*,examples.bash}
mapfile -t paths < <(git ls-tree --name-only "$release" README.md docs examples client/src/test \
  tests/scripts/{libraries{,.bash,.bats},examples.bash})
git archive "$release" "${paths[@]}" | tar -x -C "$tree"
for entry in *; do
  if [[ ! -e $tree/$entry ]]; then ln -s -- "$PWD/$entry" "$tree/"; fi
done

sed -i '/^@test "the cell serves the packages/a skip "it compares the version of the build with that of the manual"' \
  "$tree/tests/scripts/libraries.bats"
bats "${@:2}" "$tree/tests/scripts/libraries.bats"
