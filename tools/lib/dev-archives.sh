# Speeds up the start of the JVMs of `vm-cell.sh dev`, with JVM flags and a class-data sharing (CDS) archive for each.
#
# Most of a JVM's start goes into loading classes from its jar. A start without archives lists those classes, and
# once the cell is ready, the archives are made from the lists. The caches of aot.sh belong to one home. These archives
# are in the user's cache and serve every home, since a JVM accepts a jar in another folder if its size and time
# are the same. They hold classes, and neither secrets nor data.

DEV_JVMS=(state broker proxy cell)
# A developer's load repays neither the optimising compiler nor the memory of G1 and of huge pages.
DEV_JVM=(-XX:TieredStopAtLevel=1 -XX:-UseG1GC -XX:+UseSerialGC -XX:-UseTransparentHugePages -Xms16m -Xmn8m)
DEV_ARCHIVES='' DEV_ARCHIVER=''

# choose_dev_archives: sets DEV_ARCHIVES to the folder for these jars and this JDK, and gives the home's jars the built ones' times.
choose_dev_archives() {
  local module sum
  local -a jars=()
  for module in "${JAR_INSTALLED[@]}"; do
    jars+=("$(jar_path "$module")")
    touch -r "${jars[-1]}" -- "$QUEENCELL_HOME/lib/$module.jar"
  done
  sum=$({ stat -L -c '%s %Y' -- "${jars[@]}" && stat -L -c %s -- "$QUEENCELL_JDK"/lib/{modules,server/libjvm.so} && cat -- "$QUEENCELL_JDK/release"; } | cksum)
  DEV_ARCHIVES=$(tool_cache)/dev-archives/${sum%% *}
}

has_dev_archive() { [[ -s $DEV_ARCHIVES/$1.jsa ]]; }

# add_dev_flags ARRAY JVM
add_dev_flags() {
  local -n jvm_flags=$1
  jvm_flags+=("${DEV_JVM[@]}")
  if [[ -z $DEV_ARCHIVING ]]; then return 0; fi
  if has_dev_archive "$2"; then
    # At its own address an archive is not rewritten, so only the pages in use take memory.
    jvm_flags+=("-XX:SharedArchiveFile=$DEV_ARCHIVES/$2.jsa" -XX:+UnlockDiagnosticVMOptions -XX:ArchiveRelocationMode=0)
  else
    jvm_flags+=("-XX:DumpLoadedClassList=$QUEENCELL_HOME/run/$2.classes")
  fi
}

# archive_in_background: at the lowest priority, and in a process group of its own, which end_dev kills.
archive_in_background() {
  if [[ -z $DEV_ARCHIVING ]] || all has_dev_archive "${DEV_JVMS[@]}"; then return 0; fi
  set -m
  (
    close_descriptors
    renice -n 19 -p "$BASHPID" || true
    make_dev_archives
  ) </dev/null &>"$QUEENCELL_HOME/log/archives.log" &
  DEV_ARCHIVER=$!
  set +m
}

# make_dev_archives: those that are missing. The archives of other builds are deleted.
make_dev_archives() {
  local name folder
  mkdir -p -- "$DEV_ARCHIVES" 2>/dev/null || die "can't create $DEV_ARCHIVES; name another folder in QUEENCELL_CACHE"
  exec 8<"${DEV_ARCHIVES%/*}"
  flock 8
  for folder in "${DEV_ARCHIVES%/*}"/*; do
    if [[ $folder != "$DEV_ARCHIVES" ]]; then rm -rf -- "$folder"; fi
  done
  for name in "${DEV_JVMS[@]}"; do has_dev_archive "$name" || make_dev_archive "$name"; done
  STEP_NOTE="$(size_text "$DEV_ARCHIVES") in $DEV_ARCHIVES"
}

make_dev_archive() {
  local run=$QUEENCELL_HOME/run/$1 log=$QUEENCELL_HOME/log/$1.archive.log
  local -a flags=()
  if [[ $1 != cell ]]; then mapfile -t flags <"$QUEENCELL_HOME/conf/$1.jvm"; fi
  # A JVM that runs may be writing the last line.
  as_account head -n -1 -- "$run.classes" | as_account tee -- "$run.archived" >/dev/null
  as_account "$JAVA" "${flags[@]}" "${DEV_JVM[@]}" -Xmx256m -Xshare:dump "-XX:SharedClassListFile=$run.archived" "-XX:SharedArchiveFile=$run.jsa" \
    -cp "$QUEENCELL_HOME/lib/${1/%state/state-db}.jar" &>"$log" </dev/null || die_with_log "no archive for $1" "$log" ''
  as_account cat -- "$run.jsa" | write_file "$DEV_ARCHIVES/$1.jsa" 0644
  rm -f -- "$run.jsa"
}
