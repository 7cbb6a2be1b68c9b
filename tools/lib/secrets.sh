# The cell's secrets: made at random by the first `up`, a file each, readable by the services' user and
# nobody else. docs/operators/trouble.md says what replacing each one ends.

SECRET_NAMES=(admin-token edge-token broker-token session-secret sqs-secret pg-password statepg-password operator-password)
# A pattern for those that open a running cell, and that no data needs: a backup leaves them out.
ACCESS_SECRETS='@(@(admin|edge|broker)-token|session-secret|@(operator|pg|statepg|pg-external|statepg-external)-password)'
SECRET_BYTES=32
# Exit statuses of RestoreCheck.java.
LACKS_KEY=3
LACKS_SCHEMA=4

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

# applied_secrets: the file with the checksums of the secrets that the services last started with.
applied_secrets() { printf '%s/conf/secrets.unit.applied' "$QUEENCELL_HOME"; }

secret_sums() (cd -- "$QUEENCELL_HOME/secrets" && { sha256sum -- "${SECRET_NAMES[@]}" queue-key {pg,statepg}-external-password 2>/dev/null || true; })

keep_applied_secrets() { secret_sums | write_file "$(applied_secrets)" 0600; }

was_applied() { [[ -e $(applied_secrets) && $(<"$(applied_secrets)")$'\n' == *" $1"$'\n'* ]]; }

# changed_secrets: the names of those that were changed, added or removed since then, with a blank after each.
changed_secrets() {
  if [[ -e $(applied_secrets) ]]; then secret_sums | sort - "$(applied_secrets)" | uniq -u | cut -d ' ' -f 3 | sort -u | tr '\n' ' '; fi
}

# refuse_lost_secrets: a new one in their place would lock out the tenants, or the cell itself.
refuse_lost_secrets() {
  local name
  if [[ ! -s $(secret_file sqs-secret) ]] && was_applied sqs-secret; then
    die "$(secret_file sqs-secret) is missing, and all SQS credentials are derived from it; copy it from a backup, or write a new one to revoke them all (docs/operators/trouble.md)"
  fi
  for name in pg statepg; do
    if [[ ! -s $(secret_file "$name-password") && -f $QUEENCELL_HOME/$name/PG_VERSION && ! -s $(present_password "$name") && $(pg_get "${name^^}" MODE) != external ]]; then
      die "$(secret_file "$name-password") is missing, and only it opens the database in $QUEENCELL_HOME/$name; put it back, or restore a backup"
    fi
  done
}

# make_secrets: writes the ones that are missing, except those that depend on what the databases hold.
make_secrets() {
  local name file
  for name in "${SECRET_NAMES[@]}" queue-key; do
    file=$(secret_file "$name")
    if [[ ! -s $file && $name != @(sqs-secret|queue-key) ]]; then random_secret | write_secret "$file"; fi
    if [[ -e $file ]]; then own "$file"; fi
  done
}

# make_sqs_secret: a tenant state that comes from another home has handed out credentials of that home's secret.
make_sqs_secret() {
  local file
  file=$(secret_file sqs-secret)
  if [[ -s $file ]]; then return 0; fi
  random_secret | write_secret "$file"
  if [[ $QUEENCELL_STATEPG_MODE != external && -z ${OPT_RESTORE:-} ]]; then return 0; fi
  if [[ $(query_database STATEPG has-tenants 2>&1 9>&- || true) == *'<<t>>'* ]]; then
    note "the database has tenants, and this home has generated a new secrets/sqs-secret, so their SQS credentials don't work here; to keep them, copy that file from the former home or its backup to $file, and run up again"
  fi
}

# examine_messages ignored|usual|anywhere: runs RestoreCheck.java with the broker's settings.
examine_messages() (
  # A server that runs has not got a changed password yet.
  if [[ $QUEENCELL_PG_MODE != external && -s $(present_password pg) ]]; then pg_set PG PASSWORD_FILE "$(present_password pg)"; fi
  build_unit broker
  # The broker takes former keys only beside a present one.
  if [[ ! -s $(secret_file queue-key) ]]; then UNIT_ENV+=("QUEENCELL_QUEUE_KEY=$(random_secret)"); fi
  add_settings broker
  pass_environment "${UNIT_ENV[@]}"
  as_account "${WITH_ENVIRONMENT[@]}" "$JAVA" "${CELL_JVM[@]}" --enable-native-access=ALL-UNNAMED "-Djava.io.tmpdir=$QUEENCELL_HOME/run/broker.tmp" \
    -cp "$QUEENCELL_HOME/lib/broker.jar" dev.queencell.broker.RestoreCheck "$1" 2>&1 9>&-
)

# check_queue_key: for a database that runs and may hold messages. Without the key that sealed them, consumers would get ciphertext.
check_queue_key() {
  local sealed=anywhere
  if [[ -n ${OPT_WITHOUT_KEY:-}${QUEUE_KEY_CHECKED:-} ]]; then return 0; fi
  if is_new_to_external_server; then
    step 'check the stored data against the keys of this home' require_keys_of_former_home
  elif was_applied queue-key; then
    # A client may push what looks sealed to a plain queue, and that must not stop the replacement of a key.
    if keeps_applied_queue_key; then sealed=usual; fi
    if [[ $(changed_secrets) == *queue-key* ]]; then step 'check the messages, since secrets/queue-key has changed' require_keys "$sealed"; fi
    QUEUE_KEY_CHECKED=1
  elif [[ ! -s $(secret_file queue-key) && $QUEENCELL_PG_MODE != external ]]; then
    step 'check the messages, since secrets/queue-key is missing' require_keys usual
  fi
}

is_new_to_external_server() { [[ $QUEENCELL_PG_MODE == external && $(setting_of "$(settings_before)" PG_MODE) != external ]]; }

# require_keys_of_former_home: a broker that runs answers for the data itself, and its standby must be able to start.
require_keys_of_former_home() {
  local use
  use=$(must_query_database PG database-use)
  case $use in
    empty) STEP_NOTE='there is none' ;;
    served) STEP_NOTE='skipped, since another broker serves it' ;;
    *) require_keys usual "copy queue-key and sqs-secret from the secrets/ of the former home or its backup to $QUEENCELL_HOME/secrets, and its conf/broker.local.env, which may hold further keys, to $QUEENCELL_HOME/conf (docs/operators/restore.md)" ;;
  esac
}

# keeps_applied_queue_key: whether the broker's settings have the key that it last started with.
keeps_applied_queue_key() {
  local key end sum
  [[ -e $(own_settings broker) ]] || return 1
  for key in $(text_of "$(own_settings broker)" | grep -v '^ *#' | grep -oE '[0-9a-fA-F]{64}'); do
    for end in '' $'\n'; do
      sum=$(printf '%s' "$key$end" | sha256sum)
      if grep -qxF "${sum%% *}  queue-key" "$(applied_secrets)"; then return 0; fi
    done
  done
  return 1
}

# require_keys usual|anywhere [ADVICE]
require_keys() {
  local said advice=${2:-copy secrets/queue-key from a backup, or keep it as a former key (docs/operators/operating.md)}
  said=$(examine_messages "$1") || case $? in
    "$LACKS_SCHEMA") ;;
    "$LACKS_KEY") die "$said; $advice; --without-key accepts that consumers get ciphertext" ;;
    *) die "$said" ;;
  esac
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
      note "this home has no secrets/queue-key for encrypted queues; all brokers of a database need the same one (docs/operators/operating.md)"
      return 0
    fi
  fi
  if [[ ! -s $file ]]; then random_secret | write_secret "$file"; fi
}
