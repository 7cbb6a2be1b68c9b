# shellcheck shell=bash
# Which tests a change reaches, for `all.sh --since`. A test is the source of a test class, a .bats file, or one of
# the CHECKS. CONTRIBUTING.md has the rules. Sourced after jobs.sh and maven.sh.

CHECKS=(lint languages spotless error-prone)
SERVICES=(broker proxy state-db)

# Tests that start a service of another module, by pattern, and the services that are their subject. A change in any other
# service leaves them out. A test that no pattern matches runs after a change in every service that it can start.
declare -A SUBJECTS=(
  ['@(client|loader|proxy)/@(|junit/|spring-boot-starter/)src/*']=''
  ['*/endtoend/@(CellCrash|Console*|NewMachine)IT.java']=''
  ['*/endtoend/TwoBrokersIT.java']=broker
  ['*/endtoend/@(OwnerSearch|StateOutage)IT.java']=proxy
  ['*/endtoend/@(MeteredTotals|Move|Provision|Year)IT.java']=state-db
  ['*/@(endtoend/NewerDatabase|growth/StatementCost|growth/TableBounds)IT.java']='broker state-db'
  ['*/@(backup|capacity|cell|chaos|clients|ladder|on-systemd|package|report|runpt|series|soak|sqs|up).bats']=''
  ['*/@(tenant|upgrade).bats']=state-db
)

# The reached tests, the changed services, and the tests that SUBJECTS has spared.
declare -A REACHED=() CHANGED_SERVICES=() SPARED=()
# The Java files that the checks read; none stands for all.
CHANGED_JAVA=()

reach() {
  local test
  for test in "$@"; do REACHED[$test]=1; done
}

is_reached() { [[ -n ${REACHED[$1]:-} ]]; }

# tests_of MODULE…: the sources of their test classes, from the top folder.
tests_of() {
  local module
  for module in "$@"; do test_classes "$module" 'Test|IT' | sed "s:^:$module/src/test/java/:"; done
}

# shellcheck disable=SC2046 # the modules' folders hold no blanks
list_tests() { mapfile -t TESTS < <(tests_of $(modules_but '') && printf '%s\n' "${SLOW_SCRIPT_TESTS[@]}" "${QUICK_SCRIPT_TESTS[@]}" "${CHECKS[@]}" | grep .); }

# module_of PATH: the module whose pom or sources hold the path; nothing for any other path.
module_of() {
  local module=${1%%/src/*}
  modules_but '' | grep -xF -- "${module%/pom.xml}" || true
}

# dependents MODULE: it, and the modules whose poms lead to it in any scope. A pom's own name follows its parent's.
dependents() {
  local i artifact module
  local -a found=("$1")
  for ((i = 0; i < ${#found[@]}; i++)); do
    artifact=$(awk '/<\/parent>/ {own = 1} own && match($0, /<artifactId>[^<]*</) {print substr($0, RSTART, RLENGTH); exit}' "${found[i]}/pom.xml")
    for module in $(modules_but "${found[@]}"); do
      if grep -qF -- "$artifact" "$module/pom.xml"; then found+=("$module"); fi
    done
  done
  printf '%s\n' "${found[@]}"
}

# is_spared TEST SERVICE: whether SUBJECTS knows the test, and gives it another subject.
is_spared() {
  local pattern
  for pattern in "${!SUBJECTS[@]}"; do
    # shellcheck disable=SC2053 # a pattern is meant
    if [[ $1 == $pattern && $1 != "$2"/* && " ${SUBJECTS[$pattern]} " != *" $2 "* ]]; then return 0; fi
  done
  return 1
}

# reach_users MODULE: the tests that run its code.
reach_users() {
  local test
  local -a modules
  mapfile -t modules < <(dependents "$1")
  if [[ " ${SERVICES[*]} " == *" $1 "* ]]; then CHANGED_SERVICES[$1]=1; fi
  for test in $(tests_of "${modules[@]}") "${SLOW_SCRIPT_TESTS[@]}"; do
    if [[ -n ${CHANGED_SERVICES[$1]:-} ]] && is_spared "$test" "$1"; then SPARED[$test]=1; else reach "$test"; fi
  done
}

# reach_readers PATH…: the tests that name one of the paths. A folder below docs/ counts for its files.
reach_readers() {
  local path test
  local -a names=("$@")
  for path in "$@"; do
    if [[ $path == docs/*/* ]]; then names+=("${path%/*}/"); fi
  done
  while IFS= read -r test; do reach "$test"; done < <(grep -slF -f <(printf '%s\n' "${names[@]}") -- "${TESTS[@]}")
}

# reach_changes PATH…
# shellcheck disable=SC2046 # the tests' paths hold no blanks
reach_changes() {
  local path module
  local -A used=() tested=()
  if (($# == 0)); then return 0; fi
  # These read every file.
  reach $(printf '%s\n' "${TESTS[@]}" | grep /tidy/)
  reach_readers "$@"
  for path in "$@"; do
    case $path in
      *.java) if [[ -f $path ]]; then reach spotless error-prone && CHANGED_JAVA+=("$path"); fi ;;
      *.sh | *.bash | *.bats) reach lint ;;
      *.js | *.mjs | *.cjs | *.py | *.go | console/*) reach languages ;;
    esac
    module=$(module_of "$path")
    case $module:$path in
      ?*:"$module"/src/test/*) tested[$module]=1 ;;
      ?*:*) used[$module]=1 ;;
      :*.md | :docs/*) ;;
      :tests/scripts/*.bats) reach "$path" ;;
      :tools/* | :tests/scripts/* | :packaging/* | :loader.sh | :reset-cell-db.sh | :runpt.sh | :vm-cell.sh) reach "${SLOW_SCRIPT_TESTS[@]}" "${QUICK_SCRIPT_TESTS[@]}" ;;
      *)
        printf 'No rule narrows what %s reaches.\n' "$path"
        reach "${TESTS[@]}"
        CHANGED_JAVA=()
        return 0
        ;;
    esac
  done
  reach $(tests_of "${!tested[@]}")
  for module in "${!used[@]}"; do reach_users "$module"; done
}

# reach_since REF: a renamed file counts in both places.
reach_since() {
  local commit
  local -a paths
  commit=$(git rev-parse -q --verify --end-of-options "$1^{commit}") || SAID_STATUS=2 die "--since is '$1'; it takes a commit of this repository"
  git diff -z --name-only --no-renames "$commit" -- >"$TEST_RUN_FOLDER/changed"
  git ls-files -z --others --exclude-standard >>"$TEST_RUN_FOLDER/changed"
  mapfile -t -d '' paths <"$TEST_RUN_FOLDER/changed"
  printf 'Files that differ from %s: %d\n' "$1" "${#paths[@]}"
  reach_changes "${paths[@]}"
}

# tell_reach: names what runs and what is left out; test classes are counted for each module.
tell_reach() {
  local test fate
  for test in "${TESTS[@]}"; do
    fate='Left out, since the change does not reach them'
    if [[ -n ${SPARED[$test]:-} ]]; then fate='Left out, since the changed service is not their subject'; fi
    if is_reached "$test"; then fate='To run'; fi
    if [[ $test == *.java ]]; then printf '%s|%s|class\n' "$fate" "${test%%/src/*}"; else printf '%s|%s\n' "$fate" "${test##*/}"; fi
  done | LC_ALL=C sort | uniq -c | awk -F '|' '
    {count = $1 + 0; sub(/^ *[0-9]+ /, "", $1)}
    {printf "%s%s%s", ($1 == fate ? ", " : (NR > 1 ? "\n" : "") $1 ": "), $2, ($3 ? " (" count ")" : ""); fate = $1}
    END {print ""}'
}
