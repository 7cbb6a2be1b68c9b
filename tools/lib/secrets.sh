# The cell's secrets: made at random by the first `up`, a file each, readable by the services' user and
# nobody else.

SECRET_NAMES=(admin-token edge-token session-secret sqs-secret pg-password statepg-password operator-password)
SECRET_BYTES=32

secret_file() { printf '%s/secrets/%s' "$QUEENCELL_HOME" "$1"; }

# text_of FILE: its text in UTF-8, without byte order marks and with LF as line end. The file is read once, so it
# may be a pipe; - is standard input.
text_of() {
  if [[ $1 == - ]]; then decode_text; else decode_text <"$1"; fi
}

decode_text() {
  local LC_ALL=C start='' text
  IFS= read -r -d '' -n 2 start || true
  case $start in
    $'\xff\xfe') text=$(iconv -f UTF-16LE -t UTF-8) || return 1 ;;
    $'\xfe\xff') text=$(iconv -f UTF-16BE -t UTF-8) || return 1 ;;
    *) text=$start$(tr -d '\0') ;;
  esac
  text=${text//$'\xef\xbb\xbf'/} text=${text//$'\r\n'/$'\n'}
  printf '%s\n' "${text//$'\r'/$'\n'}"
}

# secret_text FILE: its first line that is not empty, however an editor saved it.
secret_text() {
  local text
  text=$(text_of "$1") || true
  while [[ $text == $'\n'* ]]; do text=${text:1}; done
  printf '%s' "${text%%$'\n'*}"
}

# write_secret FILE < TEXT: a file that only the services' user can read.
write_secret() {
  write_file "$1" 0600
  own "$1"
}

random_secret() { od -An -v -tx1 -N "$SECRET_BYTES" /dev/urandom | tr -d ' \n'; }

# make_secrets: writes the ones that are missing; those that exist stay, since databases know them.
make_secrets() {
  local name file
  for name in "${SECRET_NAMES[@]}"; do
    file=$(secret_file "$name")
    if [[ ! -s $file ]]; then random_secret | write_secret "$file"; fi
    own "$file"
  done
}

# make_queue_key: all brokers of a database need the same key. So a home makes none for an existing server that
# a broker has used already: that broker may have a key, or may run without one.
make_queue_key() {
  local file said
  file=$(secret_file queue-key)
  if [[ ! -s $file && $QUEENCELL_PG_MODE == external ]]; then
    said=$(cell_jar sql --jdbc-url "$QUEENCELL_PG_JDBC_URL" --user "$QUEENCELL_PG_USER" --password-file "$QUEENCELL_PG_PASSWORD_FILE" \
      "SELECT 'schemas=' || count(to_regclass('queen.flyway_schema_history'))" 2>&1) || true
    if [[ $said != *schemas=0* ]]; then
      note "this home has no secrets/queue-key for encrypted queues; all brokers of a database need the same one (docs/operators/encryption.md)"
      return 0
    fi
  fi
  if [[ ! -s $file ]]; then random_secret | write_secret "$file"; fi
  own "$file"
}
