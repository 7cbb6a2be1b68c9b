#!/usr/bin/env bash
# Runs the benchmark of the broker's engine. Its JVM gets the same flags as the broker of an uncapped cell, and JAVA_OPTS
# adds more. It needs the built jars. -h lists the options.
set -euo pipefail
cd -- "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/../.."
# shellcheck source=/dev/null # checked on its own
source tools/lib/say.sh
# shellcheck source=/dev/null # checked on its own
source tools/lib/jdk.sh
find_jdk

JAR=tests/bench/target/bench.jar
if [[ ! -f $JAR ]]; then die "$JAR is missing; build it with: mvn -DskipTests package"; fi
planned=$("$QUEENCELL_JDK/bin/java" -jar cell/target/cell.jar plan --cpus 0 --mem 0 --jvm broker)
read -r -a flags <<<"${planned//$'\n'/ } ${JAVA_OPTS:-}"
exec "$QUEENCELL_JDK/bin/java" "${flags[@]}" --enable-native-access=ALL-UNNAMED -Djava.io.tmpdir="${TMPDIR:-/tmp}" -jar "$JAR" "$@"
