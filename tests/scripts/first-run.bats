#!/usr/bin/env bats
# A first run on an unknown machine: where the home goes, what is missing, and signs of life.
# shellcheck disable=SC2016 # text for other shells: $ is meant literally

load kit

@test "missing programs are named together, with the command of this system" {
  for system in 'ID=debian:apt-get install gawk util-linux shellcheck' 'ID_LIKE="ubuntu debian":apt-get install gawk' \
    'ID=fedora:dnf install gawk util-linux ShellCheck' 'ID=other:the package manager of this system'; do
    echo "${system%:*}" >"$BATS_TEST_TMPDIR/os"
    run kit_shell "OS_RELEASE='$BATS_TEST_TMPDIR/os' PATH=/nonexistent; need_programs awk flock setpriv shellcheck"
    exits 1
    has 'missing: awk flock setpriv shellcheck; install with: '
    has "${system#*:}"
  done
  run kit_shell 'PATH=/nonexistent; awk 1'
  exits 1
  has 'missing: awk; install with: '
}

@test "the home lies beside the scripts, elsewhere when no cell can live there, and never leaves its data" {
  open_folder
  [[ $(kit_shell "QUEENCELL_ROOT='$FOLDER'; default_home") == "$FOLDER/.cell" ]]
  mkdir "$FOLDER/.cell"
  chmod 0500 "$FOLDER"
  closed=$(kit_shell "QUEENCELL_ROOT='$FOLDER'; default_home")
  touch "$FOLDER/.cell/cell.env"
  used=$(kit_shell "QUEENCELL_ROOT='$FOLDER'; default_home")
  chmod 0700 "$FOLDER"
  [[ $closed == */queencell/cell-[0-9]* && $used == "$FOLDER/.cell" ]]
}

@test "a build tells its module and its downloads while it runs" {
  cat >"$BATS_TEST_TMPDIR/build" <<'END'
[INFO] Building Queen Cell: broker 0.1.0-SNAPSHOT                         [6/9]
[INFO] Downloading from central: file:///a.jar
[INFO] Downloaded from central: file:///a.jar (7.5 MB at 3.1 MB/s)
[INFO] Downloaded from central: file:///b.jar (600 kB at 20 MB/s)
END
  cd "$BATS_TEST_TMPDIR"
  kit_shell 'PROGRESS_LINE_EVERY_S=1; work() { tell_progress maven_progress build; wait_until 60000 grep -q fetched said; }; step build work' 2>said
  grep -q ' s … build: module 6 of 9, 8 MB fetched in 2 files$' said
}

@test "try refuses a wrong rate before it makes anything" {
  run "$ROOT/vm-cell.sh" try --rate many --home "$BATS_TEST_TMPDIR/home"
  exits 2
  has "--rate is 'many'"
  [[ ! -e $BATS_TEST_TMPDIR/home ]]
}

@test "on macOS and on musl a script says in one line what to use instead" {
  for script in vm-cell.sh tools/compare.sh tests/check.sh; do
    run env OSTYPE=darwin24 "$ROOT/$script" -h
    exits 1
    has 'on macOS use a Linux virtual machine'
    ((${#lines[@]} == 1))
    run env OSTYPE=linux-musl "$ROOT/$script" -h
    exits 1
    [[ $output == *'needs glibc'* && ${#lines[@]} == 1 ]]
  done
}

@test "every script prints the version of the build" {
  version=$(sed -n 's:^  <version>\(.*\)</version>:\1:p' "$ROOT/pom.xml")
  for script in "$ROOT"/*.sh "$ROOT"/tools/*.sh; do [[ $("$script" --version) == "Queen Cell $version" ]]; done
}

@test "--public-url replaces the URL, adds its host to the shared ones once, and keeps the other settings" {
  cd "$BATS_TEST_TMPDIR"
  mkdir conf
  printf '# mail\r\nexport QUEEN_PROXY_PUBLIC_URL = https://old.example\r\nQUEENCELL_SMTP_HOST=smtp' >conf/state.local.env
  for url in HTTPS://Q.example:6711/ https://new.example https://q.example; do
    kit_shell "QUEENCELL_HOME=\$PWD OPT_PUBLIC_URL=$url; check_public_options; set_public_url"
  done
  diff conf/state.local.env <(printf '%s\n' '# mail' QUEENCELL_SMTP_HOST=smtp "QUEEN_PROXY_PUBLIC_URL='https://q.example'")
  [[ $(<conf/proxy.local.env) == "QUEEN_PROXY_SHARED_HOSTS='q.example,new.example'" ]]
}

@test "up names the public URL once that is set" {
  cd "$BATS_TEST_TMPDIR"
  mkdir conf
  echo 'QUEEN_PROXY_PUBLIC_URL = "https://queues.example.com/"' >conf/state.local.env
  run kit_shell 'QUEENCELL_HOME=$PWD QUEENCELL_PROXY_URL=http://127.0.0.1:1; say_console'
  [[ $output == 'console     https://queues.example.com/console' ]]
}
