# shellcheck shell=bash disable=SC2034,SC2154
# A tenant that pushes throughout a change of its cell, and repeats nothing. Loaded after cells.bash.

# begin_sending HOME: makes the tenant `steady`, and returns after its first push.
begin_sending() {
  local CELL_HOME=$1 key port
  ANSWERS=$BATS_TEST_TMPDIR/answers port=$(setting QUEENCELL_PORT_PROXY)
  key=$("$ROOT/tools/tenant.sh" --home "$1" create steady --plan pro | sed -n 's/^key   *//p')
  : >"$ANSWERS"
  bash -c "$(declare -f push_once keep_pushing); keep_pushing \"\$@\"" sender "$port" "$key" "$ANSWERS" 3>&- &
  SENDER=$!
  eventually 60 test -s "$ANSWERS"
}

# keep_pushing PORT KEY FILE: ten times a second, in turn on a connection that it keeps and on a new one. Notes each
# status in FILE, until FILE.end exists or the test is over.
keep_pushing() {
  local kept='' new
  trap '' PIPE
  while [[ ! -e $3.end && -d /proc/$PPID ]]; do
    # As every pool does, it drops an idle connection that the server has closed.
    if [[ -n $kept ]] && read -r -t 0 -u "$kept"; then
      exec {kept}>&-
      kept=''
    fi
    if [[ -z $kept ]] && ! exec {kept}<>"/dev/tcp/127.0.0.1/$1"; then
      echo refused
    elif ! push_once "$kept" "$2"; then
      exec {kept}>&-
      kept=''
    elif exec {new}<>"/dev/tcp/127.0.0.1/$1"; then
      # As a client on a slow network: the request comes a while after the connection.
      sleep 0.1
      push_once "$new" "$2"
      exec {new}>&-
    else
      echo refused
    fi
    sleep 0.1
  done >>"$3"
}

# push_once DESCRIPTOR KEY: prints the status; fails when the connection is not to be used again.
push_once() {
  local body='{"items":[{"queue":"steady","payload":1}]}' status='' line length=0 closes=0
  printf 'POST /api/v1/push HTTP/1.1\r\nHost: steady.localhost\r\nAuthorization: Bearer %s\r\nContent-Length: %d\r\n\r\n%s' "$2" "${#body}" "$body" >&"$1"
  read -r -u "$1" _ status _ || closes=1
  while read -r -u "$1" line && [[ $line != $'\r' ]]; do
    if [[ ${line,,} == content-length:* ]]; then length=${line//[!0-9]/}; fi
    if [[ ${line,,} == connection:*close* ]]; then closes=1; fi
  done
  read -r -u "$1" -N "$length" line
  echo "${status:-reset}"
  return "$closes"
}

pushes_sent() { wc -l <"$ANSWERS"; }
sent_more_than() { (($(pushes_sent) > $1)); }

# end_sending: fails unless the tenant is still served, and every push was answered 201.
end_sending() {
  eventually 60 sent_more_than "$(pushes_sent)"
  : >"$ANSWERS.end"
  wait "$SENDER"
  sort "$ANSWERS" | uniq -c >&2
  [[ $(sort -u "$ANSWERS") == 201 ]]
}
