#!/usr/bin/env bats
# Installing a missing JDK and Maven. A server on loopback has the paths of Adoptium and Maven Central, with small archives.
# shellcheck disable=SC2016 # text for other shells: $ is meant literally

load kit

# archive FILE PROGRAM…
archive() {
  local program
  mkdir -p tree/bin "${1%/*}"
  echo 'JAVA_VERSION="25.0.2"' >tree/release
  for program in "${@:2}"; do install /bin/true "tree/bin/$program"; done
  tar -czf "$1" tree
  rm -r tree
}

setup() {
  cd "$BATS_TEST_TMPDIR" || return
  version=$(kit_shell 'echo "$MAVEN_VERSION"')
  MAVEN=site/org/apache/maven/apache-maven/$version/apache-maven-$version-bin.tar.gz ASSET=site/v3/assets/latest/25/hotspot
  archive site/jdk.tar.gz java javac
  archive "$MAVEN" mvn
  python3 -u -m http.server --bind 127.0.0.1 --directory site 0 >served 2>requests 3>&- &
  SERVER=$!
  eventually 20 grep -q port served
  PORT=$(awk '{print $6}' served)
  export QUEENCELL_ADOPTIUM_URL=http://127.0.0.1:$PORT QUEENCELL_CENTRAL_URL=http://127.0.0.1:$PORT no_proxy=127.0.0.1
  export QUEENCELL_CACHE="$PWD/my cache" QUEENCELL_INSTALL=download
  PINNED="MAVEN_SHA512=$(sha512sum <"$MAVEN" | head -c 128)"
  mkdir -p "${ASSET%/*}"
  jq -n --arg link "$QUEENCELL_ADOPTIUM_URL/jdk.tar.gz" --arg checksum "$(sha256sum <site/jdk.tar.gz | head -c 64)" \
    '[{binary: {package: {$checksum, checksum_link: ($link + ".sha256.txt"), $link}}, release_link: "http://127.0.0.1/"}]' >"$ASSET"
}

teardown() { kill "$SERVER"; }

# bare TEXT: like kit_shell, but sees only the tools in the cache, and not the program HIDDEN.
bare() {
  kit_shell 'jdk_places() { echo "$(tool_cache)/jdk-25"; }
    command() { [[ $2 != mvn && $2 != "'"${HIDDEN:-}"'" ]] && builtin command "$@"; }
    '"$PINNED; $1"
}

@test "both tools are announced, installed and found, and a second call downloads nothing" {
  run bare 'install_missing javac'
  exits 0
  [[ ${lines[0]} == 'Installing JDK 25 '*'Maven '*"$QUEENCELL_CACHE"*QUEENCELL_INSTALL=0* ]]
  run bare 'install_missing javac; find_jdk javac; echo "$QUEENCELL_JDK"; maven_path'
  [[ $output == "$QUEENCELL_CACHE/jdk-25"$'\n'"$QUEENCELL_CACHE/maven/bin/mvn" ]]
  [[ $(grep -c GET requests) == 3 ]]
}

@test "a Maven that is too old is passed over" {
  cache_only=$PINNED'; jdk_places() { echo "$(tool_cache)/jdk-25"; }'
  fake mvn <<<'echo "Apache Maven 3.9.16"'
  run kit_shell "$cache_only; install_missing javac; maven_path"
  [[ ${lines[-1]} == "$QUEENCELL_CACHE/maven/bin/mvn" ]]
  for version in 3.10.0 3.11.2 4.0.0; do
    fake mvn <<<"echo 'Apache Maven $version'"
    [[ $(kit_shell "$cache_only; maven_path") == "$FAKES/mvn" ]]
  done
}

@test "an older Maven in the cache is replaced, and never by conda" {
  bare 'install_missing javac'
  printf '#!/bin/sh\necho Apache Maven 3.9.16\n' >"$QUEENCELL_CACHE/maven/bin/mvn"
  fake micromamba <<<'exit 1'
  QUEENCELL_INSTALL=1 run bare 'install_missing javac; maven_path'
  lacks conda
  cmp /bin/true "${lines[-1]}"
}

@test "Maven follows https_proxy and no_proxy, unless it has a proxy of its own" {
  real=$(QUEENCELL_CACHE='' kit_shell 'find_jdk javac; echo "$QUEENCELL_JDK"')
  mkdir .m2
  # fetch NO-PROXY [SETTINGS]: the only mirror is a closed port.
  fetch() {
    echo "<settings>${2:-}<mirrors><mirror><id>m</id><mirrorOf>*</mirrorOf><url>https://127.0.0.1:1/</url></mirror></mirrors></settings>" >.m2/settings.xml
    JAVA_HOME=$real HOME=$PWD MAVEN_OPTS="-Duser.home=$PWD -XX:TieredStopAtLevel=1" no_proxy=$1 https_proxy="http://ann:a%26b@127.0.0.1:$PORT/" \
      run "$ROOT/tools/lib/proxied-maven.sh" mvn -B -U a:b:1:c
    has 'Downloading from m'
  }
  fetch 'example.com, 127.0.0.1'
  fetch '' '<proxies><proxy><host>127.0.0.1</host><port>1</port></proxy></proxies>'
  [[ ! -s requests ]]
  fetch .example.com '<!-- <proxy> -->'
  grep -q 'CONNECT 127.0.0.1:1 ' requests
}

@test "wget serves where curl is missing, and a cell that is not built again needs no Maven" {
  HIDDEN=curl bare 'OPT_NO_BUILD=1; provide_toolchain; find_jdk'
  grep -q 'URL:' "$QUEENCELL_CACHE/toolchain/jdk-25.log"
  [[ ! -e $QUEENCELL_CACHE/maven ]]
}

@test "an archive that fails its checksum is not installed, and the next call recovers" {
  for one in jdk-25:site/jdk.tar.gz "maven:$MAVEN"; do
    cp "${one#*:}" whole
    archive "${one#*:}" java javac mvn
    run bare 'install_missing javac'
    exits 1
    has 'does not match its published checksum'
    [[ ! -e $QUEENCELL_CACHE/${one%%:*} && ! -e $QUEENCELL_CACHE/toolchain/${one%%:*} ]]
    cp whole "${one#*:}"
  done
  bare 'install_missing javac; "$(maven_path)"'
}

@test "a missing archive and a processor without a JDK are named" {
  rm "$MAVEN"
  run bare 'install_missing javac'
  exits 1
  has "can't download $QUEENCELL_CENTRAL_URL/${MAVEN#site/}"
  rm -r "$QUEENCELL_CACHE"
  echo '[]' >"$ASSET"
  run bare 'install_missing javac'
  exits 1
  has 'lists no JDK 25 for Linux'
}

@test "two commands at once download each tool once" {
  bare 'install_missing javac; find_jdk javac' 3>&- &
  bare 'install_missing javac; find_jdk javac'
  wait $!
  [[ $(grep -c GET requests) == 3 ]]
}

@test "QUEENCELL_INSTALL=0 installs nothing, and neither does a mistyped value" {
  QUEENCELL_INSTALL=0 run bare 'install_missing javac; find_jdk'
  exits 1
  has 'unless QUEENCELL_INSTALL is 0'
  QUEENCELL_INSTALL=no run bare 'install_missing javac'
  exits 2
  [[ ! -e $QUEENCELL_CACHE && ! -s requests ]]
}

@test "a conda client comes first, and what it leaves after a failure is not used" {
  fake micromamba <<<'mkdir -p "$4/lib/jvm"; tar -xf site/jdk.tar.gz -C "$4/lib/jvm" --strip-components 1; echo disk full; exit 1'
  QUEENCELL_INSTALL=1 run bare 'install_missing java'
  exits 1
  has 'disk full'
  [[ $(<"$FAKES/micromamba.calls") == *conda-forge*openjdk=25* && ! -s requests ]]
  run bare find_jdk
  exits 1
}

@test "the installed JDK trusts a certificate authority that is added later" {
  real=$(QUEENCELL_CACHE='' kit_shell 'find_jdk javac; echo "$QUEENCELL_JDK"')
  bare 'install_missing java'
  ln -sf "$real/bin/java" "$QUEENCELL_CACHE/jdk-25/bin/java"
  mkdir -p "$QUEENCELL_CACHE/jdk-25/lib/security"
  openssl req -x509 -newkey ed25519 -nodes -subj /CN=own -keyout own.key -out own.pem
  SSL_CERT_FILE=$PWD/own.pem bare 'install_missing java'
  run "$real/bin/keytool" -list -storepass changeit -keystore "$QUEENCELL_CACHE/jdk-25/lib/security/cacerts"
  has "$(openssl x509 -in own.pem -noout -fingerprint -sha256 | cut -d= -f2)"
}

@test "a taken port is named before anything is installed or built" {
  run bare "OPT_HOME='$PWD/home' OPT_PORT_BASE=$PORT OPT_BUILD=1; cmd_up"
  exits 1
  has "port taken: $PORT for pg"
  [[ ! -e $QUEENCELL_CACHE && ! -e home/log/build.log ]]
  run bare "series_options ladder '' --build --home '$PWD/home' --port-base $PORT; begin_points ladder"
  exits 1
  has "port taken: $PORT for pg"
  [[ ! -e $QUEENCELL_CACHE ]]
  run "$ROOT/tests/chaos.sh" --home "$PWD/chaos" --port-base "$PORT"
  exits 1
  has "port taken: $PORT for pg"
  lacks 'build the jars'
}

@test "PostgreSQL's tools are taken in the server's version, and installed only where all are older" {
  fake pg_dump <<<'echo "pg_dump (PostgreSQL) 95.1"'
  fake micromamba <<'END'
mkdir -p "$4/bin" && printf '#!/bin/sh\necho "pg_dump (PostgreSQL) %s.0"\n' "${8#*=}" >"$4/bin/pg_dump" && chmod +x "$4/bin/pg_dump"
END
  run kit_shell 'provide_pg_tool pg_dump 96'
  exits 1
  has 'install the package postgresql-client-96'
  export QUEENCELL_INSTALL=1
  run kit_shell 'provide_pg_tool pg_dump 96; echo "$PG_TOOL"'
  has 'Installing the tools of PostgreSQL 96'
  [[ ${lines[-1]} == "$QUEENCELL_CACHE/postgresql-96/bin/pg_dump" ]]
  [[ $(kit_shell 'provide_pg_tool pg_dump 96; provide_pg_tool pg_dump 94; echo "$PG_TOOL"') == "$FAKES/pg_dump" ]]
}

@test "a package's restore installs its tools into the home where the user can't have a cache" {
  fake micromamba <<'END'
mkdir -p "$4/bin"
for tool in pg_dump pg_verifybackup; do printf '#!/bin/sh\necho "tool (PostgreSQL) 96.0"\n' >"$4/bin/$tool" && chmod +x "$4/bin/$tool"; done
END
  QUEENCELL_INSTALL=1 run kit_shell "QUEENCELL_CACHE=/dev/null/cache EMBEDDED_SERVER_FOLDER='$BATS_TEST_TMPDIR/lib' RESTORE=([PG_BASE]=pg [PG_MAJOR]=96)
    provide_restore_tools; echo \"\$PG_TOOL\""
  [[ ${lines[-1]} == "$BATS_TEST_TMPDIR/lib/postgresql-96/bin/pg_verifybackup" ]]
}
