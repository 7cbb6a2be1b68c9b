# shellcheck shell=bash
# Which tests a change reaches, for `all.sh --since`. A test is the source of a test class, a .bats file, or one of
# the CHECKS. Sourced after jobs.sh and maven.sh.
# Every change reaches the repository's lint, the checks of its language, and the tests that name a changed path. Also:
#   a test class       that class, the classes that name it, and the module's classes named *Test
#   other test files   that module's tests, or that bats file
#   a service          its own tests, commands.bats, and the costly tests of the changed part
#   another module     its tests, those of the modules that depend on it, and the bats files that start JVMs
#   scripts, packaging, or what the bats files share: all bats files
#   a document: nothing more; any other file: everything

CHECKS=(lint languages spotless error-prone)
SERVICES=(broker proxy state-db)

# The costly tests, by pattern, and their subjects: a service, one of its packages, or its .sql files. A change in a service
# leaves out those whose subject it does not touch. Following the classes would leave out none, since each starts a whole
# service. A test that no pattern matches runs after a change in every service that it can start.
declare -A SUBJECTS=(
  ['broker/*/@(CrashMatrix|PostgresCrash|IdleCell)IT.java']='broker/writer broker/journal'
  ['broker/*/@(PartitionMemory|DedupMemory|DedupLoad)IT.java']='broker/writer broker/engine'
  ['broker/*/@(BrokerProcess|BrokerStop)IT.java']='broker/owner broker/spool broker/http'
  ['broker/*/FailoverIT.java']='broker/owner broker/journal broker/store'
  ['broker/*/MigrationsIT.java']='broker/store broker/journal broker/sql'
  ['broker/*/DiskFullIT.java']='broker/store broker/retention broker/owner'
  ['broker/*/SpoolIT.java']='broker/spool broker/message'
  ['broker/*/@(SilentClient|JsonTorture)IT.java']='broker/http broker/message broker/json'
  ['broker/*/@(ReplayCrash|QueueScript)IT.java']='broker/deadletters broker/queues broker/groups broker/browse'
  ['broker/*/StateKillIT.java']='broker/kv broker/timers broker/entries'
  ['broker/*/FetchTakeOverIT.java']='broker/fetch broker/owner'
  ['proxy/src/*']=proxy
  ['@(client|loader)/@(|junit/|spring-boot-starter/)src/*']=''
  ['*/endtoend/@(CellCrash|Console*|NewMachine)IT.java']=''
  ['*/endtoend/TwoBrokersIT.java']=broker/owner
  ['*/endtoend/@(OwnerSearch|StateOutage)IT.java']=proxy
  ['*/endtoend/@(MeteredTotals|Provision|Year)IT.java']=state-db
  ['*/endtoend/IncidentNoticesIT.java']='state-db/incident state-db/sql broker/groups broker/monitor'
  ['*/endtoend/@(Move|Placements)IT.java']='state-db/move state-db/cli state-db/control state-db/broker state-db/sql broker/move'
  ['*/@(endtoend/NewerDatabase|growth/StatementCost|growth/TableBounds)IT.java']='broker/store broker/sql state-db'
  ['*/@(backup|backup-archive|capacity|cell|cells|chaos|clients|dev|ladder|libraries|live-cell|on-systemd|on-systemd-package|package|recovery|report|runpt|series|sqs|up).bats']=''
  ['*/upgrade.bats']=state-db
)

# The reached tests, the changed services, the subjects that the change touches, and the tests that SUBJECTS has spared.
declare -A REACHED=() CHANGED_SERVICES=() TOUCHED=() SPARED=()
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

# touch_subjects SERVICE PATH: a file outside of the service's packages, such as its main class or pom, touches them all.
touch_subjects() {
  TOUCHED[$1]=1
  if [[ $2 == *.sql ]]; then TOUCHED["$1/sql"]=1; fi
  if [[ $2 =~ /dev/queencell/[a-z]+/([a-z]+)/ ]]; then TOUCHED["$1/${BASH_REMATCH[1]}"]=1; else TOUCHED["$1/all"]=1; fi
}

# is_touched SUBJECT: a package that was renamed or removed counts as touched, until SUBJECTS follows.
is_touched() {
  local service=${1%/*}
  if [[ -n ${TOUCHED[$1]:-}${TOUCHED["$service/all"]:-} ]]; then return 0; fi
  [[ -n ${TOUCHED[$service]:-} && $1 != */sql ]] && ! compgen -G "$service/src/main/java/dev/queencell/*/${1#*/}" >/dev/null
}

# is_spared TEST: whether SUBJECTS knows the test, and the change touches none of its subjects.
is_spared() {
  local pattern subject
  for pattern in "${!SUBJECTS[@]}"; do
    # shellcheck disable=SC2053 # a pattern is meant
    if [[ $1 != $pattern ]]; then continue; fi
    for subject in ${SUBJECTS[$pattern]}; do
      if is_touched "$subject"; then return 1; fi
    done
    return 0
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
    if [[ -n ${CHANGED_SERVICES[$1]:-} ]] && is_spared "$test"; then SPARED[$test]=1; else reach "$test"; fi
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
  local -A used=() tested=()
  if (($# == 0)); then return 0; fi
  # These read every file.
  reach $(printf '%s\n' "${TESTS[@]}" | grep /tidy/)
  reach_readers "$@"
  for path in "$@"; do
    case $path in
      examples/*.java) ;;
      *.java) if [[ -f $path ]]; then reach spotless error-prone && CHANGED_JAVA+=("$path"); fi ;;
      *.sh | *.bash | *.bats) reach lint ;;
      *.js | *.mjs | *.cjs | *.ts | *.mts | *.py | *.go | lib/console/*) reach languages ;;
    esac
    module=$(module_of "$path")
    case $module:$path in
      ?*:"$module"/src/test/*Test.java | ?*:"$module"/src/test/*IT.java) reach_test_class "$module" "$path" ;;
      ?*:"$module"/src/test/*) tested[$module]=1 ;;
      ?*:*) used[$module]=1 && touch_subjects "$module" "$path" ;;
      :client/python/* | :client/typescript/*) reach tests/scripts/{clients,libraries}.bats ;;
      :*.md | :docs/* | :Dockerfile | :.dockerignore) ;;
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

# tell_reach: names what runs and what is left out; test classes are counted for each module, but those that a
# changed service leaves out of its own are named.
tell_reach() {
  local test fate
  for test in "${TESTS[@]}"; do
    fate='Left out, since the change does not reach them'
    if [[ -n ${SPARED[$test]:-} ]]; then fate='Left out, since the change does not touch their subject'; fi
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
