# The cell's secrets. The first `up` generates them, one per file, and only the services' user can read them.
# docs/operators/trouble.md describes the effect of replacing each one.

SECRET_NAMES=(admin-token edge-token broker-token session-secret sqs-secret pg-password statepg-password operator-password)
# A pattern for those that open a running cell, and that no data needs: a backup leaves them out.
ACCESS_SECRETS='@(@(admin|edge|broker)-token|session-secret|@(operator|pg|statepg|pg-external|statepg-external)-password)'
SECRET_BYTES=32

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
