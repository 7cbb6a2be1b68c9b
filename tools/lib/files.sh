# File helpers: replaces files atomically, and reads text files regardless of how an editor saved them.

exists() { [[ -e $1 ]]; }

# is_unused PATH: whether there is nothing, or an empty folder, which may be a new disk's.
is_unused() { [[ ! -e $1 ]] || { [[ -d $1 ]] && [[ -z $(ls -A -I lost+found -- "$1/") ]]; }; }

# empty_folder FOLDER: the folder itself stays, since it may be a mount point.
empty_folder() {
  local one
  for one in "${1:?}"/{*,.[!.]*}; do
    if [[ $one != */lost+found ]]; then rm -rf -- "$one"; fi
  done
}

same_file() { [[ -f $1 && -f $2 && $(cksum <"$1") == "$(cksum <"$2")" ]]; }

# write_file FILE MODE < TEXT: replaces the file at once or not at all.
write_file() {
  local file=$1 mode=$2 draft=$1.$BASHPID
  if ! (umask 077 && cat >"$draft") || ! chmod "$mode" "$draft" || ! mv -f -- "$draft" "$file"; then
    rm -f -- "$draft"
    die "can't write $file ($(free_space_text "${file%/*}"))"
  fi
}

install_file() {
  if ! cp -- "$1" "$2.draft" 2>/dev/null || ! chmod 0644 "$2.draft" || ! mv -f -- "$2.draft" "$2"; then
    rm -f -- "$2.draft"
    die "can't copy ${1##*/} into $QUEENCELL_HOME/lib ($(free_space_text "$QUEENCELL_HOME"))"
  fi
}

free_space_mb() {
  local kib
  read -r _ _ _ kib _ <<<"$(cd -- "$1" && df -Pk . | tail -n 1)"
  printf '%d' "$((kib / 1024))"
}

free_space_text() { printf '%s MiB free there' "$(free_space_mb "$1")"; }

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
