# Chooses the user that runs the services. If root starts the cell, that is an unprivileged system user; otherwise it is
# the caller. No service runs as root.

ACCOUNT_DEFAULT=queencell
ACCOUNT_FALLBACK=nobody

# find_account: sets ACCOUNT, ACCOUNT_UID and ACCOUNT_GID; as root it makes the user when missing.
find_account() {
  if ((EUID != 0)); then
    ACCOUNT=$(id -un) ACCOUNT_UID=$EUID ACCOUNT_GID=$(id -g)
    return 0
  fi
  need_programs setpriv getent
  ACCOUNT=${QUEENCELL_USER:-$ACCOUNT_DEFAULT}
  if ! getent passwd "$ACCOUNT" >/dev/null; then make_account; fi
  IFS=: read -r ACCOUNT _ ACCOUNT_UID ACCOUNT_GID _ <<<"$(getent passwd "$ACCOUNT")"
  if ((ACCOUNT_UID == 0)); then die "QUEENCELL_USER is '$ACCOUNT', which is root; it takes an unprivileged user"; fi
  STEP_NOTE="$ACCOUNT (uid $ACCOUNT_UID)"
}

make_account() {
  # An administrator that came by `su` may have no sbin on his PATH.
  if PATH=$PATH:/usr/sbin:/sbin useradd --system --user-group --no-create-home --home-dir /nonexistent \
    --shell /usr/sbin/nologin "$ACCOUNT" 2>/dev/null; then
    return 0
  fi
  # Another cell that starts at the same time may have created the user.
  if getent passwd "$ACCOUNT" >/dev/null; then return 0; fi
  if [[ -n ${QUEENCELL_USER:-} && $QUEENCELL_USER != "$ACCOUNT_DEFAULT" ]]; then
    die "the user '$QUEENCELL_USER' (QUEENCELL_USER) does not exist and useradd could not create it"
  fi
  ACCOUNT=$ACCOUNT_FALLBACK
  if ! getent passwd "$ACCOUNT" >/dev/null; then die "neither '$ACCOUNT_DEFAULT' nor '$ACCOUNT_FALLBACK' exists; name an unprivileged user in QUEENCELL_USER"; fi
}

# take_service_user: sets ACCOUNT_UID and ACCOUNT_GID, where the caller may look at that user's processes.
take_service_user() {
  [[ -n ${QUEENCELL_SERVICE_USER:-} ]] && ACCOUNT_UID=$(id -u "$QUEENCELL_SERVICE_USER" 2>/dev/null) &&
    ACCOUNT_GID=$(id -g "$QUEENCELL_SERVICE_USER") && ((EUID == 0 || EUID == ACCOUNT_UID))
}

# as_account COMMAND…: runs it as the services' user, in that user's groups, with none of root's privileges.
as_account() {
  if ((EUID != 0)); then
    "$@"
  else
    # setpriv still has root's reach while it looks the program up; env does not.
    setpriv --reuid "$ACCOUNT_UID" --regid "$ACCOUNT_GID" --init-groups --no-new-privs -- env -- "$@"
  fi
}

# own FILE…: hands files to the services' user.
own() {
  if ((EUID == 0)); then chown -h -- "$ACCOUNT_UID:$ACCOUNT_GID" "$@"; fi
}

# write_secret FILE < TEXT: a file that only the services' user can read.
write_secret() {
  write_file "$1" 0600
  own "$1"
}

# check_account_access: the user must reach the home and run the JDK; says which folder stops it.
check_account_access() {
  local culprit
  if ! as_account test -x "$QUEENCELL_HOME"; then
    culprit=$(first_closed_folder "$QUEENCELL_HOME")
    die "the services' user '$ACCOUNT' can't enter $culprit, so it can't reach the home $QUEENCELL_HOME; open that folder or choose another home" \
      "$(quoted "$QUEENCELL_ROOT/vm-cell.sh" up --home /var/lib/queencell)"
  fi
  if ! as_account test -x "$JAVA"; then
    culprit=$(first_closed_folder "$JAVA")
    if [[ -n $culprit ]]; then culprit=" (it can't enter $culprit)"; fi
    die "the services' user '$ACCOUNT' can't run the JDK in $QUEENCELL_JDK$culprit; install a JDK where every user can reach it, or set JAVA_HOME to one" \
      "$(quoted setpriv --reuid "$ACCOUNT_UID" --regid "$ACCOUNT_GID" --init-groups "$JAVA" -version)"
  fi
}

# first_closed_folder PATH: the first folder on the way to PATH that the user may not enter.
first_closed_folder() {
  local way=$1 closed=''
  while [[ $way == */* ]]; do
    if [[ -d $way ]] && ! as_account test -x "$way"; then closed=$way; fi
    way=${way%/*}
  done
  printf '%s' "$closed"
}
