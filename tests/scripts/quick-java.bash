# shellcheck shell=bash disable=SC2154
# Loading this file points JAVA_HOME at a JDK whose bin/java is quick-java.sh, which halves the processor time of
# a JVM's start. All files of a test run share that JDK, and the Java tests its jars and archives (ServiceJars.java).
# package.bats runs the JVMs as users do.

make_quick_jdk() {
  local draft real module
  # shellcheck source=/dev/null # checked on its own
  real=$(source "$ROOT/tools/lib/say.sh" && source "$ROOT/tools/lib/jdk.sh" && find_jdk && printf %s "$QUEENCELL_JDK")
  draft=$(mktemp -d "$1.XXXXXX")
  mkdir -- "$draft"/{bin,jars,linked}
  mkdir -m 1777 -- "$draft"/{archives,class-lists}
  ln -s . "$draft/listing"
  ln -s -- "$real" "$draft/real"
  ln -s -- "$real"/{lib,release} "$draft/"
  ln -s -- "$real"/bin/* "$draft/bin/"
  rm -- "$draft/bin/java"
  install -m 0755 -- "$ROOT/tests/scripts/quick-java.sh" "$draft/bin/java"
  for module in cell state-db broker proxy loader tools/measure; do
    if [[ -f $ROOT/$module/target/${module##*/}.jar ]]; then install -m 0644 -- "$ROOT/$module/target/${module##*/}.jar" "$draft/jars/"; fi
  done
  # Every HTTP client parses the trust store, and no test calls a public server. A store needs one entry.
  "$real/bin/keytool" -J-XX:TieredStopAtLevel=1 -genkeypair -keyalg EC -dname CN=nobody -storetype JKS -keystore "$draft/trusted.jks" \
    -storepass "$draft" -keypass "$draft" 2>/dev/null
  # The services' user runs it too.
  chmod a+rx -- "$draft" "$draft"/{bin,jars,linked,trusted.jks}
  chmod a+x -- "${1%/*}"
  # Another file of the run may have been first.
  mv -T -- "$draft" "$1" 2>/dev/null || rm -rf -- "$draft"
}

# list_classes: each JVM that this shell starts notes the classes that it loads.
list_classes() { JAVA_HOME=$QUICK_JDK/listing; }

# link_listed_classes: gives each of those programs an archive of loaded and linked classes. It starts a JVM a sixth
# faster than one that is written at exit, and no daemon thread can crash its dump.
link_listed_classes() {
  local list program
  local -a flags
  for list in "$QUICK_JDK"/class-lists/*; do
    program=${list##*/} flags=(-XX:+UseSerialGC -XX:+AOTClassLinking --enable-native-access=ALL-UNNAMED)
    # An archive fits one kind of object headers, and the services have compact ones.
    if [[ $program == *.jar- ]]; then flags+=(-XX:+UseCompactObjectHeaders); fi
    "$QUICK_JDK/real/bin/java" -Xshare:dump -Xlog:all=error "${flags[@]}" "-XX:SharedClassListFile=$list" "-XX:SharedArchiveFile=$list.jsa" \
      -cp "$QUICK_JDK/jars/${program%%.jar-*}.jar"
    chmod a+r -- "$list.jsa"
    mv -- "$list.jsa" "$QUICK_JDK/linked/"
  done
}

QUICK_JDK=${TEST_RUN_FOLDER:-$BATS_RUN_TMPDIR}/jdk
if [[ ! -d $QUICK_JDK ]]; then make_quick_jdk "$QUICK_JDK"; fi
export JAVA_HOME=$QUICK_JDK
