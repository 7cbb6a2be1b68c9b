#!/usr/bin/env bats
# tests/one.sh, with the real Maven and the real parent pom, in a repository of two small modules.

load kit

# file PATH TEXT
file() { mkdir -p -- "$(dirname -- "$1")" && printf '%s\n' "$2" >"$1"; }

# module NAME [DEPENDENCY]
module() {
  local version
  version=$(sed -n 's:^  <version>\(.*\)</version>:\1:p' pom.xml)
  file "lib/$1/pom.xml" "<project><modelVersion>4.0.0</modelVersion><artifactId>$1</artifactId>
    <parent><groupId>dev.queencell</groupId><artifactId>queen-cell</artifactId><version>$version</version><relativePath>../../pom.xml</relativePath></parent>
    <dependencies>${2:+<dependency><groupId>dev.queencell</groupId><artifactId>$2</artifactId></dependency>}</dependencies></project>"
}

setup() {
  cd "$BATS_TEST_TMPDIR" || return
  (cd "$ROOT" && cp -R --parents tools/lib .mvn tests/*.sh tests/runner "$BATS_TEST_TMPDIR")
  sed -E '/<module>/{/>lib\/(platform|http)</!d}' "$ROOT/pom.xml" >pom.xml
  module platform
  module http platform
  file lib/platform/src/main/java/Limits.java 'public class Limits { public static final int MAX = 1; }'
  file lib/http/src/main/java/Rule.java 'class Rule { static int max() { return Limits.MAX; } }'
  file lib/http/src/main/resources/old.txt 'text'
  file lib/http/src/test/java/Fixture.java 'class Fixture { static String state() { return Rule.max() + " " + (Rule.class.getResource("old.txt") != null); } }'
  file lib/http/src/test/java/RuleTest.java 'import org.junit.jupiter.api.*; class RuleTest {
    @Test void holds() { Assertions.assertEquals(System.getProperty("state"), Fixture.state()); }
    @Test void fails() { Assertions.fail(); } }'
}

@test "an unformatted test runs, and sees a deleted resource and another module's change with an old modification time" {
  run tests/one.sh 'RuleTest#holds' '-Dstate=1 true'
  exits 0
  has ' 1 tests successful'
  sed -i 's/MAX = 1/MAX = 2/' lib/platform/src/main/java/Limits.java
  touch -d 2020-01-01 lib/platform/src/main/java/Limits.java
  rm lib/http/src/main/resources/old.txt
  run tests/one.sh lib/http 'RuleTest#holds' '-Dstate=1 true'
  exits 1
  has 'but was: <2 false>'
}

@test "a class that is missing, or is in two modules, is refused" {
  run tests/one.sh NoTest
  exits 2
  has 'there is no test class NoTest'
  file lib/platform/src/test/java/RuleTest.java ''
  run tests/one.sh RuleTest
  exits 2
  has 'both lib/platform and lib/http have a RuleTest'
}

@test "a file of the scripts' tests is run by its name, with the options of bats" {
  file tests/scripts/two.bats "$(printf '@test "%s" { %s; }\n' holds true fails false)"
  run tests/one.sh two.bats --filter holds
  exits 0
  has 'ok 1 holds'
  run tests/one.sh tests/scripts/two.bats
  exits 1
  run tests/one.sh none.bats
  exits 2
  has 'tests/scripts has no none.bats'
}
