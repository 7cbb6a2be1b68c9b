# The cell's secrets: made at random by the first `up`, a file each, readable by the services' user and
# nobody else.

SECRET_NAMES=(admin-token edge-token session-secret pg-password statepg-password operator-password)
SECRET_BYTES=32

secret_file() { printf '%s/secrets/%s' "$QUEENCELL_HOME" "$1"; }

# secret_text FILE: its first line, however an editor ended it.
secret_text() {
  local text=''
  IFS= read -r text <"$1" || true
  printf '%s' "${text%$'\r'}"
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
