#!/usr/bin/env bash
# Checks the format and lints every JavaScript, TypeScript, Python and Go file that exempt.txt does not list. It also
# type-checks those that are not tests. `--fix` runs the formatters first.
set -euo pipefail
cd -- "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/../.."
# shellcheck source=/dev/null # checked on its own
source tools/lib/say.sh

# aiohttp and certifi are there for their types.
PYTHON_TOOLS=(ruff==0.17.9 mypy==2.5.0 aiohttp==3.14.5 certifi==2026.10.19.post1)
PRETTIER=(npx --yes prettier@3.10.3 --config lib/console/.prettierrc --log-level warn)
OXLINT=(npx --yes oxlint@1.101.0 --config tests/lint/oxlint.json --deny-warnings --format unix)
TSC=(npx --yes --package typescript@7.1.2 --package @types/node@26.6.13 --call)
CACHE=${XDG_CACHE_HOME:-$HOME/.cache}/queencell
EXEMPT=tests/lint/exempt.txt
# libraries.bats checks the types of the Express example, against the built package.
TEST_PATH='^tests/|/src/test/|^examples/express/'

FAILED=()

# check NAME COMMAND…: a failure stops no other check.
check() { "${@:2}" || FAILED+=("$1"); }

# find_files ENDINGS: sets FILES, and SOURCES to those that are no tests. Files that git does not track yet count.
find_files() {
  local file
  FILES=() SOURCES=()
  while IFS= read -r -d '' file; do
    if [[ ! $file =~ \.($1)$ || ! -f $file ]] || grep -qxF -- "$file" "$EXEMPT"; then continue; fi
    FILES+=("$file")
    if [[ ! $file =~ $TEST_PATH || $file == tests/bench/@(peers/@(sends|shape)*.py|workers/!(*_test.py)) ]]; then SOURCES+=("$file"); fi
  done < <(git ls-files -z --cached --others --exclude-standard)
  printf '%s: %d files, %d of them type-checked\n' "$1" "${#FILES[@]}" "${#SOURCES[@]}"
}

# python_tool NAME ARGUMENT…: installs the tools into a folder of their own at the first call.
python_tool() {
  local folder
  folder=$CACHE/$(IFS=- && printf '%s' "${PYTHON_TOOLS[*]//==/-}")
  mkdir -p -- "$CACHE"
  (
    flock 9
    if [[ -e $folder/installed ]]; then exit 0; fi
    python3 -m venv "$folder" && "$folder/bin/pip" --disable-pip-version-check -q install "${PYTHON_TOOLS[@]}" && : >"$folder/installed"
  ) 9>"$folder.lock" && "$folder/bin/$1" "${@:2}"
}

check_python() {
  local -a ruff=(--quiet --no-cache --config tests/lint/ruff.toml)
  find_files py
  if ((${#FILES[@]} == 0)); then return 0; fi
  if $FIX; then python_tool ruff check "${ruff[@]}" --fix-only "${FILES[@]}" && python_tool ruff format "${ruff[@]}" "${FILES[@]}"; fi
  check 'ruff format' python_tool ruff format "${ruff[@]}" --diff "${FILES[@]}"
  check 'ruff check' python_tool ruff check "${ruff[@]}" --output-format concise "${FILES[@]}"
  if ((${#SOURCES[@]} == 0)); then return 0; fi
  check mypy python_tool mypy --strict --ignore-missing-imports --follow-imports silent --cache-dir "$CACHE/mypy" "${SOURCES[@]}"
}

check_javascript() {
  local file
  local -a others=()
  find_files 'js|mjs|cjs|ts|mts|cts'
  if $FIX; then "${PRETTIER[@]}" --write lib/console/src/main/resources "${FILES[@]}"; fi
  check prettier "${PRETTIER[@]}" --check lib/console/src/main/resources "${FILES[@]}"
  check 'tsc of the console' "${TSC[@]}" 'tsc --checkJs --project lib/console'
  if ((${#FILES[@]} == 0)); then return 0; fi
  check oxlint "${OXLINT[@]}" "${FILES[@]}"
  for file in "${SOURCES[@]}"; do
    if grep -Hn @ts-nocheck -- "$file"; then FAILED+=("@ts-nocheck in $file"); fi
    if [[ $file != lib/console/src/main/resources/* ]]; then others+=("$file"); fi
  done
  if ((${#others[@]} == 0)); then return 0; fi
  # shellcheck disable=SC2016 # npx puts the bin folder of its packages first on the PATH of the call
  check tsc "${TSC[@]}" 'tsc --allowJs --checkJs --noEmit --strict --skipLibCheck --target esnext --module preserve \
    --types node --typeRoots "${PATH%%/.bin:*}/@types" '"$(quoted "${others[@]}")"
}

# vet FOLDER: go vet takes a whole package, so its findings in exempt files are dropped. It compiles all dependencies
# for their types; -gcflags turns off optimisation and debug data, which saves a third of that time.
vet() {
  local said line status=0
  if said=$(cd -- "$1" && go vet -gcflags='all=-N -l -dwarf=false' . 2>&1); then return 0; fi
  while IFS= read -r line; do
    if [[ $line == @(#|go: downloading)* ]]; then continue; fi
    if [[ $line =~ ^(\./)?([^:]+\.go): ]] && grep -qxF -- "$1/${BASH_REMATCH[2]}" "$EXEMPT"; then continue; fi
    printf '%s: %s\n' "$1" "$line"
    status=1
  done <<<"$said"
  return "$status"
}

is_formatted_go() { gofmt -d "$@" 2>&1 | diff /dev/null -; }

check_go() {
  local folder
  TEST_PATH='^$' find_files go
  if ((${#FILES[@]} == 0)); then return 0; fi
  need_programs go gofmt
  if $FIX; then gofmt -w "${FILES[@]}"; fi
  check gofmt is_formatted_go "${FILES[@]}"
  while IFS= read -r folder; do check 'go vet' vet "$folder"; done < <(dirname -- "${FILES[@]}" | sort -u)
}

case $* in
  '') FIX=false ;;
  --fix) FIX=true ;;
  *) SAID_STATUS=2 die 'it takes --fix, or nothing' ;;
esac
need_programs git npx python3 flock
check_python
check_javascript
check_go
if ((${#FAILED[@]} > 0)); then die "failed: $(IFS=, && printf '%s' "${FAILED[*]}")" 'tests/lint/languages.sh --fix applies the formatters'; fi
