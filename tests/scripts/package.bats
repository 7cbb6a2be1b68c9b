#!/usr/bin/env bats
# The tarball, packed from the built jars. packaging/proofs has the long proofs of all formats.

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
  lacks 'train the JVMs'
  [[ $("$FOLDER/un packed/bin/vm-cell.sh" --version) == "$("$ROOT/vm-cell.sh" --version)" ]]
  [[ $(tr '\0' ' ' <"/proc/$(pid_of broker "$FOLDER/my cell")/cmdline") == "$FOLDER/my cell/lib/runtime-"* ]]
}
