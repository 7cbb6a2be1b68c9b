# Manages secrets/queue-key, the key for the messages of encrypted queues. A cell starts only if it has every key that its data needs.

# Exit statuses of RestoreCheck.java.
LACKS_KEY=3
LACKS_SCHEMA=4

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
