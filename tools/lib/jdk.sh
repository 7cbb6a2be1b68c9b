# Finds the Java that builds and runs the cell, and Maven. toolchain.sh installs them.

JDK_RELEASE_MIN=25
MAVEN_VERSION_MIN=3.10

# is_package: whether these scripts came with jars and a runtime instead of sources.
is_package() { [[ -f ${QUEENCELL_ROOT:-.}/runtime/id ]]; }

# tool_cache: the folder of installed tools, as in PostgresBinaries.java. The services' user can't enter root's home.
tool_cache() {
  local folder=${XDG_CACHE_HOME:-${HOME:-/nonexistent}/.cache}
  if ((EUID == 0)); then folder=/var/cache; fi
  folder=${QUEENCELL_CACHE:-$folder/queencell}
  if [[ $folder != /* ]]; then folder=$PWD/$folder; fi
  printf '%s' "$folder"
}

# can_write_cache: creates the cache if it is missing.
can_write_cache() { mkdir -p -- "$(tool_cache)" 2>/dev/null && [[ -w $(tool_cache) ]]; }

# maven_path: the mvn on the PATH, or else the one in the cache; nothing when each is missing or too old.
maven_path() {
  local name mvn
  for name in mvn "$(tool_cache)/maven/bin/mvn"; do
    if mvn=$(command -v "$name") && ! is_old_maven "$mvn"; then say "$mvn" && return 0; fi
  done
}

# is_old_maven PROGRAM: false while there is no JDK to ask it with.
is_old_maven() {
  local jdk
  jdk=$(find_jdk javac 2>/dev/null && say "$QUEENCELL_JDK") || return 1
  [[ $(JAVA_HOME=$jdk "$1" -B --version 2>/dev/null </dev/null) =~ Apache\ Maven\ ([0-9]+)\.([0-9]+) ]] &&
    ((BASH_REMATCH[1] * 1000 + BASH_REMATCH[2] < ${MAVEN_VERSION_MIN%.*} * 1000 + ${MAVEN_VERSION_MIN#*.}))
}

# find_maven: sets MVN, or says what to install.
find_maven() {
  MVN=$(maven_path)
  if [[ -z $MVN ]]; then die "Maven $MAVEN_VERSION_MIN or newer is missing; vm-cell.sh up installs it into $(tool_cache) without root, unless QUEENCELL_INSTALL is 0"; fi
}

# home_runtime: where the home keeps its copy of this package's runtime.
home_runtime() { printf '%s/lib/runtime-%s' "${QUEENCELL_HOME:-/nonexistent}" "$(<"$QUEENCELL_ROOT/runtime/id")"; }

# jdk_release DIR: the feature release of the JDK in DIR, without starting a JVM; nothing when there is none.
jdk_release() {
  if [[ -x $1/bin/java && -r $1/release && $(<"$1/release") =~ (^|[[:space:]])JAVA_VERSION=\"([0-9]+) ]]; then
    printf '%s' "${BASH_REMATCH[2]}"
  fi
}

# jdk_places: where JDKs are, most wanted first, one a line.
jdk_places() {
  local java
  if is_package; then
    printf '%s\n' "$(home_runtime)" "$QUEENCELL_ROOT/runtime"
    return 0
  fi
  if [[ -n ${JAVA_HOME:-} ]]; then printf '%s\n' "$JAVA_HOME"; fi
  if java=$(command -v java); then
    java=$(readlink -f -- "$java")
    printf '%s\n' "${java%/bin/java}"
  fi
  # The toolchains file says where this machine's owner keeps them.
  if [[ -r ${HOME:-}/.m2/toolchains.xml ]]; then
    sed -n 's:.*<jdkHome>[[:space:]]*\(.*[^[:space:]]\)[[:space:]]*</jdkHome>.*:\1:p' "$HOME/.m2/toolchains.xml"
  fi
  printf '%s\n' "${QUEENCELL_JDK_FOLDER:-/usr/lib/jvm}"/* /usr/java/* /opt/java/* /opt/jdk* /opt/*/jdk* \
    "${HOME:-/nonexistent}"/{.sdkman/candidates/java,.jdks}/* "$(tool_cache)/jdk-$JDK_RELEASE_MIN"
}

# find_jdk [PROGRAM]: sets QUEENCELL_JDK (its folder) and JAVA (its launcher), or says what to install. To run
# a cell a runtime is enough; who builds asks for javac.
find_jdk() {
  local place release found='' program=${1:-java}
  local -a places
  mapfile -t places < <(jdk_places)
  for place in "${places[@]}"; do
    release=$(jdk_release "$place")
    if [[ -z $release ]]; then continue; fi
    if ((release >= JDK_RELEASE_MIN)) && [[ -x $place/bin/$program ]]; then
      QUEENCELL_JDK=$place JAVA=$place/bin/java STEP_NOTE=$place
      return 0
    fi
    if ((release >= JDK_RELEASE_MIN)); then release="$place, a runtime without the compiler $program"; fi
    if [[ "$found," != *" $release,"* ]]; then found+="${found:+,} $release"; fi
  done
  die "no JDK of release $JDK_RELEASE_MIN or newer${found:+ (found only$found)}; install one or set JAVA_HOME to it
  vm-cell.sh up installs one into $(tool_cache) without root, unless QUEENCELL_INSTALL is 0
  or install with: $(install_command javac)"
}
