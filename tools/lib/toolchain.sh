# Installs a missing JDK, and a missing or older Maven, into the cache, without root. The JDK comes from conda-forge where
# a conda client exists, and otherwise from Adoptium. Maven comes from Maven Central, which the build needs anyway.
#
# A tool's files go to CACHE/toolchain/TOOL. The link CACHE/TOOL, by which jdk.sh finds the tool, is made
# last, so an interrupted installation is never used.

MAVEN_VERSION=3.10.3
MAVEN_SHA512=7d3df2acfb4fd2a6e0e2bd19509e336484cc7c205e6c26bdba4cf5656a6513ee64d97e8de0350eb484b8e905c9b4b0058b9a14086293fed788599b593a3c16ff
ADOPTIUM_URL=${QUEENCELL_ADOPTIUM_URL:-https://api.adoptium.net}
CENTRAL_URL=${QUEENCELL_CENTRAL_URL:-https://repo.maven.apache.org/maven2}
DOWNLOAD_TIMEOUT_S=$((30 * PATIENCE))
CA_BUNDLES=(/etc/ssl/certs/ca-certificates.crt /etc/pki/tls/certs/ca-bundle.crt /etc/ssl/ca-bundle.pem)

# provide_toolchain: installs what this command needs: a JDK, and Maven too if the jars must be built.
provide_toolchain() {
  if is_package; then return 0; fi
  if [[ -n ${OPT_BUILD:-} || (-z ${OPT_NO_BUILD:-} && -n $(stale_jar)) ]]; then install_missing javac; else install_missing java; fi
}

# install_missing java|javac: java asks for a runtime, javac for a compiler and Maven.
install_missing() {
  local conda jdk='' maven=''
  if [[ ${QUEENCELL_INSTALL:-} == 0 ]]; then return 0; fi
  check_install_setting
  conda=$(conda_client)
  if ! (find_jdk "$1") 2>/dev/null; then jdk="JDK $JDK_RELEASE_MIN (a download of up to 180 MB)"; fi
  if [[ $1 == javac && -z $(maven_path) ]]; then maven="Maven $MAVEN_VERSION (10 MB)"; fi
  if [[ -n $jdk$maven ]]; then
    begin_installation "$jdk${jdk:+${maven:+ and }}$maven" "${jdk:+$conda}"
    if [[ -n $jdk ]]; then step 'install the JDK' install_tool "jdk-$JDK_RELEASE_MIN" javac "$conda"; fi
    # Only with a JDK does an installed Maven tell its version.
    if [[ $1 == javac && -z $(maven_path) ]]; then step 'install Maven' install_tool maven mvn; fi
    end_installation
  fi
  sync_trust_store "$1"
}

check_install_setting() {
  if [[ ${QUEENCELL_INSTALL:-1} != @(0|1|download) ]]; then
    wrong_use "QUEENCELL_INSTALL is '$QUEENCELL_INSTALL'; it takes 1 (install a missing JDK or Maven), download (the same without conda) or 0"
  fi
}

# conda_client: nothing if there is none, or if QUEENCELL_INSTALL rules it out.
conda_client() { if [[ ${QUEENCELL_INSTALL:-1} == 1 ]]; then command -v micromamba || command -v mamba || command -v conda || true; fi; }

# begin_installation WHAT [CONDA-CLIENT]: announces it, and locks the cache until end_installation.
begin_installation() {
  local cache
  cache=$(tool_cache)
  say "Installing $1 into $cache${2:+, with ${2##*/} from conda-forge}. QUEENCELL_INSTALL=0 forbids this."
  if ! mkdir -p -- "$cache/toolchain" 2>/dev/null || [[ ! -w $cache/toolchain ]]; then die "can't write in $cache; name another folder in QUEENCELL_CACHE"; fi
  exec 8<"$cache/toolchain"
  flock -n 8 || step 'wait for another installation' flock 8
}

end_installation() {
  rm -rf -- "$(tool_cache)/toolchain/downloads"
  exec 8<&-
}

# install_tool TOOL PROGRAM [CONDA-CLIENT]: the functions below fill TOOL_FOLDER, and write to TOOL_LOG.
install_tool() {
  local cache inside='' TOOL_FOLDER TOOL_LOG DOWNLOADS
  cache=$(tool_cache)
  TOOL_FOLDER=$cache/toolchain/$1 TOOL_LOG=$cache/toolchain/$1.log DOWNLOADS=$cache/toolchain/downloads
  STEP_NOTE=$cache/$1
  # Another command may have installed the tool while this one waited for the lock. A Maven that is there is too old.
  if [[ $1 != maven && -x $cache/$1/bin/$2 ]]; then return 0; fi
  rm -rf -- "${cache:?}/$1" "$TOOL_FOLDER" "$TOOL_LOG" "$DOWNLOADS"
  mkdir -- "$DOWNLOADS"
  tell_progress download_progress
  case $2:${3:+conda} in
    javac:conda) inside=/lib/jvm && conda_create "$3" "openjdk=$JDK_RELEASE_MIN" ;;
    pg_dump:conda) conda_create "$3" "${1/-/=}" ;;
    javac:) download_jdk ;;
    mvn:) unpack_verified "$CENTRAL_URL/org/apache/maven/apache-maven/$MAVEN_VERSION/apache-maven-$MAVEN_VERSION-bin.tar.gz" sha512sum "$MAVEN_SHA512" ;;
  esac
  if [[ ! -x $TOOL_FOLDER$inside/bin/$2 ]]; then die "$TOOL_FOLDER$inside has no bin/$2 that can be run"; fi
  sync -f -- "$TOOL_FOLDER"
  ln -sT -- "toolchain/$1$inside" "$cache/$1"
}

download_progress() { printf '%s on disk' "$(size_text "$DOWNLOADS")"; }

# conda_create CLIENT ARGUMENT…: with the caller's environment, which has the proxies and mirrors.
conda_create() {
  as_caller env CONDA_PKGS_DIRS="$DOWNLOADS" "$1" create --yes --prefix "$TOOL_FOLDER" --override-channels --channel conda-forge "${@:2}" \
    >"$TOOL_LOG" 2>&1 </dev/null 9>&- || die_with_log "${1##*/} failed (QUEENCELL_INSTALL=download does without it)" "$TOOL_LOG" less
}

# download_jdk: the newest Temurin of the release. Adoptium's API returns its address and checksum.
download_jdk() {
  local asset url='' checksum=''
  download "$ADOPTIUM_URL/v3/assets/latest/$JDK_RELEASE_MIN/hotspot?os=linux&architecture=${HOSTTYPE/x86_64/x64}&image_type=jdk&vendor=eclipse" asset.json
  asset=$(<"$DOWNLOADS/asset.json") asset=${asset#*\"package\"}
  if [[ $asset =~ \"link\"\ *:\ *\"(https?://[^\"]+)\" ]]; then url=${BASH_REMATCH[1]}; fi
  if [[ $asset =~ \"checksum\"\ *:\ *\"([0-9a-f]{64})\" ]]; then checksum=${BASH_REMATCH[1]}; fi
  if [[ -z $url || -z $checksum ]]; then die "$(masked "$ADOPTIUM_URL") lists no JDK $JDK_RELEASE_MIN for Linux on $HOSTTYPE; install one, and set JAVA_HOME"; fi
  unpack_verified "$url" sha256sum "$checksum"
}

# unpack_verified URL CHECKSUM-PROGRAM CHECKSUM
unpack_verified() {
  need_programs tar gzip
  download "$1" archive
  if [[ $("$2" <"$DOWNLOADS/archive") != "$3  -" ]]; then
    rm -f -- "$DOWNLOADS/archive"
    die "$(masked "$1") does not match its published checksum, and was not installed"
  fi
  mkdir -- "$TOOL_FOLDER"
  tar -xzf "$DOWNLOADS/archive" -C "$TOOL_FOLDER" --strip-components 1 --no-same-owner --no-same-permissions 2>>"$TOOL_LOG" ||
    die_with_log "can't unpack into $TOOL_FOLDER ($(free_space_text "$TOOL_FOLDER"))" "$TOOL_LOG" less
}

# download URL NAME: into DOWNLOADS. A stalled transfer times out; a slow one does not.
download() {
  local -a client=(curl -fsSL --proto-redir '=https' --retry 2 --connect-timeout "$DOWNLOAD_TIMEOUT_S" --speed-time "$DOWNLOAD_TIMEOUT_S" -o)
  if ! command -v curl >/dev/null && command -v wget >/dev/null; then client=(wget -nv --tries 3 --timeout "$DOWNLOAD_TIMEOUT_S" -O); fi
  need_programs "${client[0]}"
  as_caller "${client[@]}" "$DOWNLOADS/$2" "$1" 2>"$TOOL_LOG" 9>&- || die_with_log "can't download $(masked "$1")" "$TOOL_LOG" less
}

# sync_trust_store java|javac: makes the cache's JDK, if it is the one in use, trust the same certificate authorities as
# the system and SSL_CERT_FILE. With the JDK's own list, Maven fails behind a proxy that inspects TLS.
sync_trust_store() {
  local jdk file checksum said
  local -a bundles=()
  jdk=$(tool_cache)/jdk-$JDK_RELEASE_MIN
  if [[ ! -w $jdk || $(find_jdk "$1" && say "$QUEENCELL_JDK") != "$jdk" ]]; then return 0; fi
  for file in "${CA_BUNDLES[@]}" "$(as_caller printenv SSL_CERT_FILE || true)"; do
    if [[ -f $file && -r $file ]]; then bundles+=("$file"); fi
  done
  if ((${#bundles[@]} == 0)); then return 0; fi
  checksum=$(cat -- "${bundles[@]}" | cksum)
  if [[ -f $jdk/trusted && $(<"$jdk/trusted") == "$checksum" ]]; then return 0; fi
  if said=$("$jdk/bin/java" "${CELL_JVM[@]}" "$QUEENCELL_ROOT/cell/src/main/java/dev/queencell/cell/prepare/TrustStore.java" \
    "$jdk/lib/security/cacerts" "${bundles[@]}" 2>&1); then
    say "$checksum" >"$jdk/trusted"
  else
    note "the JDK's trust store was not updated from ${bundles[*]}: ${said%%$'\n'*}"
  fi
}
