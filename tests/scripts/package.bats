#!/usr/bin/env bats
# The tarball, packed from the built jars. packaging/proofs has the long proofs of all formats.
# shellcheck disable=SC2016 # text for another shell: $ is meant literally

load kit
load cells

teardown() { "$ROOT/vm-cell.sh" down --purge --force --home "$FOLDER/my cell" >/dev/null 2>&1 || true; }

@test "the tarball runs the main job from a closed path with blanks, on uutils, without Java, Maven, awk, sed or grep" {
  open_folder
  "$ROOT/packaging/build.sh" --trial --out "$FOLDER/dist" tar
  (cd "$FOLDER/dist" && sha256sum --check SHA256SUMS)
  mkdir -m 0700 "$FOLDER/un packed"
  tar -C "$FOLDER/un packed" --strip-components 1 -xf "$FOLDER"/dist/queen-cell-*-linux-*.tar.gz
  mkdir -m 0755 "$FOLDER/bin"
  ln -s /usr/bin/* "$FOLDER/bin/"
  # The coreutils of Ubuntu since 25.10, where Debian's rust-coreutils installs them.
  [[ -x /usr/lib/cargo/bin/coreutils/env ]]
  ln -sf /usr/lib/cargo/bin/coreutils/* "$FOLDER/bin/"
  rm -f "$FOLDER"/bin/{java,mvn,awk,sed,grep,find,cmp,curl,systemctl}
  run env PATH="$FOLDER/bin" "$FOLDER/un packed/bin/vm-cell.sh" try --home "$FOLDER/my cell" \
    --port-base "$(free_port_base)" --cell-mem 1 --rate 20 --seconds 3 3>&-
  exits 0
  has ' PASS '
  has 'missing 0  duplicate 0'
  has '/console'
  lacks 'missing: '
  lacks 'command not found'
  lacks 'train the JVMs'
  [[ -z $(find "$FOLDER/un packed" -name chaos.sh -o -name faults.sh -o -name neighbours.sh) ]]
  [[ $("$FOLDER/un packed/bin/vm-cell.sh" --version) == "$("$ROOT/vm-cell.sh" --version)" ]]
  [[ $(tr '\0' ' ' <"/proc/$(pid_of broker "$FOLDER/my cell")/cmdline") == "$FOLDER/my cell/lib/runtime-"* ]]
}

# notices COMMANDS: runs them with notices.sh, for a build whose files are in BATS_TEST_TMPDIR.
notices() {
  cp "$ROOT/packaging/licenses.txt" "$BATS_TEST_TMPDIR/"
  run kit_shell "$(printf 'PACKAGING=%q' "$BATS_TEST_TMPDIR")"'
    WORK=$PACKAGING PARTS=() LICENSES=$(mktemp -d -p "$PACKAGING")
    source "$QUEENCELL_ROOT/packaging/notices.sh"
    '"$1"
}

@test "packaging fails for a jar, a library of PostgreSQL or a listed part without a licence" {
  cd "$BATS_TEST_TMPDIR"
  mkdir -p lib target/licenses/new-1.0-jar
  printf '"id" : "MIT",\n"purl" : "pkg:maven/org.example/new@1.0?type=jar",\n' >target/bom.json
  echo 'not a licence' >target/licenses/new-1.0-jar/NOTICE
  notices add_jars
  exits 1
  has 'the jar org.example:new holds no licence'
  echo 'a licence' >target/licenses/new-1.0-jar/LICENSE
  notices add_jars
  exits 0
  touch lib/libz.so.1 lib/liblz4.so.1
  tar -cJf postgres.txz lib
  notices 'require_listed_libraries postgres.txz'
  exits 1
  has 'holds liblz4'
  notices 'copy_text zlib debian:zlib1g'
  exits 1
  has 'found no licence of zlib'
}
