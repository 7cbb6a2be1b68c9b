# Parses settings files of NAME=VALUE lines. It accepts `export`, blanks around the `=`, quotes, comments, a byte order
# mark and any line endings. It refuses a line that it can't parse reliably, and reports the line's number. Nothing in
# a file is ever executed or expanded.

# A service refuses a name in the owner's file that it does not know, so `up` comments these out.
RETIRED_SETTINGS='QUEENCELL_PROXY_REPLICAS|QUEENCELL_LANES|QUEENCELL_COMMIT_LOAD_PERCENT|QUEENCELL_STATE_POINTS_DIR'

# read_settings FILE [FILTER]: sets SETTING_NAMES, SETTING_VALUES and SETTING_LINES, an entry per setting,
# from what the filter makes of the file.
read_settings() {
  local line name value text problem number=0
  SETTING_NAMES=() SETTING_VALUES=() SETTING_LINES=()
  if [[ ! -r $1 ]]; then die "can't read $1"; fi
  text=$(text_of "$1") || die "$1 can't be read as UTF-16; save it as UTF-8"
  while IFS= read -r line || [[ -n $line ]]; do
    number=$((number + 1))
    if [[ $line =~ ^[[:blank:]]*(#.*)?$ ]]; then continue; fi
    if ! [[ $line =~ ^[[:blank:]]*(export[[:blank:]]+)?([A-Za-z_][A-Za-z0-9_.]*)[[:blank:]]*=(.*)$ ]]; then
      die "$1 line $number is not a setting; it takes NAME=VALUE"
    fi
    name=${BASH_REMATCH[2]}
    read_value "${BASH_REMATCH[3]}" "$name" || die "$1 line $number: the value of $name $problem"
    SETTING_NAMES+=("$name") SETTING_VALUES+=("$value") SETTING_LINES+=("$number")
  done < <("${2:-cat}" <<<"$text")
}

# read_value TEXT NAME: sets the caller's `value` to what stands behind the `=`; returns 1 and sets its `problem` when
# that is not clear. Without quotes a comment begins at a # behind a blank, so that a#b is a value.
read_value() {
  local text=$1 escaped='^"(([^"\]|\\.)*)"[[:blank:]]*(#.*)?$' plain="^'(([^']|'[\\]'')*)'[[:blank:]]*(#.*)?\$" behind='^(.*)[[:blank:]]#'
  local mark=$'\x01' backslash=\\ one
  if [[ ${text//$'\t'/} == *[[:cntrl:]]* ]]; then
    problem='has a control character in it'
    return 1
  fi
  value=${text#"${text%%[![:blank:]]*}"}
  if [[ $value =~ $escaped ]]; then
    value=${BASH_REMATCH[1]//"$backslash$backslash"/"$mark"}
    for one in '"' '$' '`'; do value=${value//"$backslash$one"/"$one"}; done
    value=${value//"$mark"/"$backslash"}
  elif [[ $value =~ $plain ]]; then
    value=${BASH_REMATCH[1]//"'$backslash''"/\'}
  elif [[ $value == [\"\']* ]]; then
    problem='begins with a quote and does not end with it'
    return 1
  else
    value=$text
    while [[ $value =~ $behind ]]; do
      if [[ $2 == *@(PASSWORD|SECRET|TOKEN|KEY)* ]]; then
        problem='has a # after a space, which begins a comment; put the secret into quotes'
        return 1
      fi
      value=${BASH_REMATCH[1]}
    done
    value=${value#"${value%%[![:blank:]]*}"} value=${value%"${value##*[![:blank:]]}"}
  fi
}

# without_retired FILE < SETTINGS
without_retired() {
  local line setting="^[[:blank:]]*(export[[:blank:]]+)?($RETIRED_SETTINGS)[[:blank:]]*="
  while IFS= read -r line || [[ -n $line ]]; do
    if [[ $line =~ $setting ]]; then
      note "${BASH_REMATCH[2]} is retired, and commented out in $1"
      line="# $line # retired"
    fi
    printf '%s\n' "$line"
  done
}

# retire_settings FILE: after read_settings.
retire_settings() {
  local text problem
  if [[ ! " ${SETTING_NAMES[*]} " =~ \ ($RETIRED_SETTINGS)\  ]]; then return 0; fi
  problem="$1 sets ${BASH_REMATCH[1]}, which is retired, and can't be written; remove that line"
  text=$(text_of "$1" | without_retired "conf/${1##*/}")
  rewrite_settings "$1" "$text" || die "$problem"
}

# fact_in FILE NAME: that setting's value; nothing if it or the file is missing.
fact_in() (
  if [[ ! -f $1 || ! -r $1 ]]; then return 0; fi
  read_settings "$1"
  for i in "${!SETTING_NAMES[@]}"; do
    if [[ ${SETTING_NAMES[i]} == "$2" ]]; then printf '%s' "${SETTING_VALUES[i]}"; fi
  done
)

# put_setting FILE NAME VALUE: in place of the lines that set NAME.
put_setting() {
  local line text=''
  if [[ $(fact_in "$1" "$2") == "$3" ]]; then return 0; fi
  if [[ ! -e $1 ]]; then write_file "$1" 0600 </dev/null; fi
  while IFS= read -r line; do
    if [[ -n $text$line && ! $line =~ ^[[:blank:]]*(export[[:blank:]]+)?$2[[:blank:]]*= ]]; then text+=$line$'\n'; fi
  done < <(text_of "$1")
  rewrite_settings "$1" "$text$(print_setting "$2" "$3")" || die "can't write $2 into $1"
}

# rewrite_settings FILE TEXT: a link, the owner and the mode stay.
rewrite_settings() {
  local file
  file=$(readlink -f -- "$1")
  cp -p -- "$file" "$file.draft" && printf '%s\n' "$2" >"$file.draft" && mv -f -- "$file.draft" "$file"
}

# print_setting NAME VALUE: a line that read_settings and a shell read back. A control character becomes a blank,
# since a line that is refused would keep every command out of a home.
print_setting() {
  local value=${2//[[:cntrl:]]/ } apostrophe="'\\''"
  value=${value//\'/"$apostrophe"}
  printf "%s='%s'\n" "$1" "$value"
}
