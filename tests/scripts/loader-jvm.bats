#!/usr/bin/env bats
# The load generator's JVM flags, and the life of its ahead-of-time cache.
# shellcheck disable=SC2016 # text for other shells: $ is meant literally

load kit

setup() {
  unset LOADER_JAVA_OPTS QUEENCELL_AOT
  export QUEENCELL_CACHE=$BATS_TEST_TMPDIR/cache QUEENCELL_HOME=$BATS_TEST_TMPDIR/home
  touch "$BATS_TEST_TMPDIR/loader.jar"
}

# flags LOADER-OPTION…: one on each line.
flags() {
  kit_shell "options=(-duration 36 $*)"'
    jar_path() { say "${QUEENCELL_HOME%/*}/$1.jar"; }
    nproc() { say 2; }
    find_jdk
    choose_loader_flags "${options[@]}"
    printf "%s\n" "${LOADER_JVM[@]}"'
}

# train_for SECONDS: leaves the draft of a run that took so long.
train_for() {
  DRAFT=$(flags -crowd | sed -n 's/^-XX:AOTCacheOutput=//p')
  echo classes >"$DRAFT"
  touch -d "$1 seconds" "$DRAFT"
}

@test "on a small machine only a long load gets the optimising compiler" {
  optimises() { [[ $1 == *UseParallelGC* && $1 != *TieredStopAtLevel* ]]; }
  is_quick() { [[ $1 == *TieredStopAtLevel=1* ]]; }
  optimises "$(flags -rate 200000.5)"
  optimises "$(flags -duration=300)"
  is_quick "$(flags -rate 2000)"
  is_quick "$(flags -rate 200000 -duration 5)"
  is_quick "$(flags -rate fast -duration 08)"
}

@test "a crowd uses the cache of an earlier run, until the jar changes" {
  train_for 36
  run flags -crowd -duration 5
  has "-XX:AOTCache=${DRAFT%.aot.*}.aot"
  run flags -crowd -url https://127.0.0.1
  has -XX:AOTCacheOutput=
  echo more >>"$BATS_TEST_TMPDIR/loader.jar"
  run flags -crowd
  has -XX:AOTCacheOutput=
}

@test "the cache of a run that ended early is dropped" {
  train_for -60
  run flags -crowd
  has -XX:AOTCacheOutput=
  [[ ! -e $DRAFT ]]
}

@test "the cache of a JVM that was killed while writing it is dropped" {
  train_for 36
  touch "$DRAFT.config"
  run flags -crowd
  has -XX:AOTCacheOutput=
  [[ ! -e $DRAFT.config ]]
}

@test "short runs, other loads and a user's own flags write no cache" {
  writes_none() { [[ $1 == *UseParallelGC* && $1 != *AOTCache* ]]; }
  writes_none "$(flags -crowd -duration 5)"
  writes_none "$(flags -crowd -crowd false)"
  writes_none "$(QUEENCELL_AOT=0 flags -crowd)"
  writes_none "$(LOADER_JAVA_OPTS=-Xmx64m flags -crowd)"
}
