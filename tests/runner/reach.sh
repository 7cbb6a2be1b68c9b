# shellcheck shell=bash
# Which tests a change reaches, for `all.sh --since`. A test is the source of a test class, a .bats file, or one of
# the CHECKS. Sourced after jobs.sh and maven.sh.
# Every change reaches the repository's lint, the checks of its language, and the tests that name a changed path. Also:
#   a test class       that class, the classes that name it, and the module's classes named *Test
#   other test files   that module's tests, or that bats file
#   a service's core   its own tests, and commands.bats
#   a feature          its tests and those of the features that import it, the service's *Test, and commands.bats
#                      In both cases also the tests of other modules, and the bats files, whose paths name the changed
#                      folder: features/move reaches MoveIT. JOURNEYS adds those that go by other names. An .sql file
#                      reaches the folder growth.
#   another module     its tests, those of the modules that depend on it, and the bats files that start JVMs
#   scripts, packaging, or what the bats files share: all bats files
#   a document: nothing more; any other file: everything

CHECKS=(lint languages spotless error-prone)
SERVICES=(broker proxy state-db)
# By a service's folder: the journeys whose steps outside the gate test it, though their names don't tell.
declare -A JOURNEYS=(
  [backup]=cells.bats [broker]=backup-restore.bats [cli]='backup-restore.bats cells.bats' [crypto]=backup-restore.bats
  [move]='backup-restore.bats cells.bats ConsoleOperatorIT.java' [targets]='dev.bats measure.bats'
  [edge]='cell.bats clients.bats' [groups]=ConsoleQueuesIT.java [browse]=ConsoleMessagesIT.java [traces]=ConsoleMessagesIT.java
  [kv]=ConsoleStateIT.java [timers]=ConsoleStateIT.java [ephemeral]=ConsoleStateIT.java [session]=ConsoleSecurityIT.java
  [signup]=ConsoleSelfServiceIT.java [mail]=ConsoleNoticesIT.java [watch]=ConsoleOperationsIT.java
)

# The reached tests, and the services whose code has changed.
declare -A REACHED=() CHANGED_SERVICES=()
# The Java files that the checks read; none stands for all.
CHANGED_JAVA=()

reach() {
  local test
  for test in "$@"; do REACHED[$test]=1; done
}

is_reached() { [[ -n ${REACHED[$1]:-} ]]; }

# reaches_services: whether a reached test may start a service.
reaches_services() { [[ " ${!REACHED[*]} " == *'IT.java '* ]] || grep -qxF -f <(printf '%s\n' "${!REACHED[@]}") <(printf '%s\n' "${SLOW_SCRIPT_TESTS[@]}"); }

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

is_service_code() { [[ " ${SERVICES[*]} " == *" ${1%%/src/main/*} "* ]]; }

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

# users_of MODULE: the tests that run its code.
# shellcheck disable=SC2046 # the modules' folders hold no blanks
users_of() { tests_of $(dependents "$1") && printf '%s\n' "${SLOW_SCRIPT_TESTS[@]}"; }

# with_importers SERVICE FEATURE: it, and the features whose imports lead to it.
with_importers() {
  local i folder
  local -a found=("$2")
  for ((i = 0; i < ${#found[@]}; i++)); do
    for folder in "$1"/src/main/java/dev/queencell/*/features/*; do
      if [[ " ${found[*]} " != *" ${folder##*/} "* ]] && grep -rqsF ".features.${found[i]}." "$folder"; then found+=("${folder##*/}"); fi
    done
  done
  printf '%s\n' "${found[@]}"
}

# reach_folder SERVICE FOLDER: for a change in that folder of its main code. Following the classes would leave out no
# test, since nearly all start a whole service.
reach_folder() {
  local test feature name=${2##*/} own=. journeys=${JOURNEYS[${2##*/}]:-}
  CHANGED_SERVICES[$1]=1
  if [[ $2 =~ /features/([a-z]+) ]]; then
    own='Test\.java$'
    for feature in $(with_importers "$1" "${BASH_REMATCH[1]}"); do own+="|/features/$feature/"; done
  fi
  # The service's top package is no subject.
  if [[ $2 != */dev/queencell/*/* ]]; then name=commands.bats; fi
  for test in $(users_of "$1"); do
    if [[ " $journeys " == *" ${test##*/} "* ]]; then reach "$test"; fi
    case ${test,,} in
      "$1"/*) if [[ $test =~ $own ]]; then reach "$test"; fi ;;
      */commands.bats | */dev/queencell/*/*"$name"* | tests/scripts/*"$name"*) reach "$test" ;;
    esac
  done
}

# reach_test_class MODULE PATH: that class, those that name it, and the module's quick tests, which hold the rules for tests.
reach_test_class() {
  local test name=${2##*/}
  for test in $(tests_of "$1"); do
    if [[ $test == *Test.java ]] || grep -qw -- "${name%.java}" "$test"; then reach "$test"; fi
  done
}

# reach_readers PATH…: the tests that name one of the paths. A folder below docs/ counts for its files, pages aside.
reach_readers() {
  local path test
  local -a names=("$@")
  for path in "$@"; do
    if [[ $path == docs/*/* && $path != *.md ]]; then names+=("${path%/*}/"); fi
  done
  while IFS= read -r test; do reach "$test"; done < <(grep -slF -f <(printf '%s\n' "${names[@]}") -- "${TESTS[@]}")
}

# reach_changes PATH…
# shellcheck disable=SC2046 # the tests' paths hold no blanks
reach_changes() {
  local path module
  local -A used=() tested=() folders=()
  if (($# == 0)); then return 0; fi
  # These read every file.
  reach $(printf '%s\n' "${TESTS[@]}" | grep /tidy/)
  reach_readers "$@"
  for path in "$@"; do
    case $path in
      examples/*.java | tests/bench/workers/*.java) ;;
      *.java) if [[ -f $path ]]; then reach spotless error-prone && CHANGED_JAVA+=("$path"); fi ;;
      */src/main/*.sql) reach $(printf '%s\n' "${TESTS[@]}" | grep /growth/) ;;
      *.sh | *.bash | *.bats) reach lint ;;
      *.js | *.mjs | *.cjs | *.ts | *.mts | *.py | *.go | lib/console/*) reach languages ;;
    esac
    module=$(module_of "$path")
    case $module:$path in
      ?*:"$module"/src/test/*Test.java | ?*:"$module"/src/test/*IT.java) reach_test_class "$module" "$path" ;;
      ?*:"$module"/src/test/*) tested[$module]=1 ;;
      ?*:*) if is_service_code "$path"; then folders[${path%/*}]=$module; else used[$module]=1; fi ;;
      :client/python/* | :client/typescript/*) reach tests/scripts/{clients,libraries}.bats ;;
      :*.md | :docs/* | :Dockerfile | :.dockerignore) ;;
      :tests/bench/workers/*) reach tests/scripts/peers.bats spotless ;;
      :examples/*) reach tests/scripts/{dev,libraries}.bats ;;
      :tests/scripts/*.bats) reach "$path" ;;
      :tools/* | :tests/scripts/* | :tests/lib/* | :tests/chaos.sh | :tests/neighbours.sh | :packaging/* | :loader.sh | :reset-cell-db.sh | :runpt.sh | :vm-cell.sh) reach "${SLOW_SCRIPT_TESTS[@]}" "${QUICK_SCRIPT_TESTS[@]}" ;;
      *)
        printf 'No rule narrows what %s reaches.\n' "$path"
        reach "${TESTS[@]}"
        CHANGED_JAVA=()
        return 0
        ;;
    esac
  done
  reach $(tests_of "${!tested[@]}")
  for module in "${!used[@]}"; do reach $(users_of "$module"); done
  for path in "${!folders[@]}"; do reach_folder "${folders[$path]}" "$path"; done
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

# tell_reach: names what runs and what is left out; test classes are counted for each module, but those that a
# changed service leaves out of its own are named.
tell_reach() {
  local test fate
  for test in "${TESTS[@]}"; do
    fate='Left out, since the change does not reach them'
    if is_reached "$test"; then fate='To run'; fi
    if [[ $test == *.java ]] && { is_reached "$test" || [[ -z ${CHANGED_SERVICES[${test%%/src/*}]:-} ]]; }; then
      printf '%s|%s|class\n' "$fate" "${test%%/src/*}"
    else
      printf '%s|%s\n' "$fate" "$(basename -- "$test" .java)"
    fi
  done | LC_ALL=C sort | uniq -c | awk -F '|' '
    {count = $1 + 0; sub(/^ *[0-9]+ /, "", $1)}
    {printf "%s%s%s", ($1 == fate ? ", " : (NR > 1 ? "\n" : "") $1 ": "), $2, ($3 ? " (" count ")" : ""); fate = $1}
    END {print ""}'
}
