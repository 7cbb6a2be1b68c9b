# Parses every script's command line, and reports usage errors.

# wrong_use CAUSE: what was wrong with the command line; exit status 2.
wrong_use() { SAID_STATUS=2 die "$(masked "$1")" "$SCRIPT -h"; }

# masked TEXT: an address in it without its password; the one that says what is taken has none.
masked() {
  local text=$1 user
  if [[ $text == *://*:*@* && $text != *://USER:PASSWORD@* ]]; then
    user=${text#*://} user=${user%%:*}
    text=${text%%://*}://$user:…@${text##*@}
  fi
  printf '%s' "$text"
}

# take_options NAMES WORDS-MAX WORD…: reads a command line. NAMES has the options without their dashes,
# with a = behind those that take a value, and -- where a command or the loader's options may follow. Sets OPT_NAME
# for each (NAME in capitals with _ for -) to its value, to 1, or to nothing where it was not given; WORDS;
# and AFTER to what follows --. -h shows `usage`, once everything beside it was found right.
take_options() {
  local names=" $1 " words_max=$2 name value help='' hint=''
  shift 2
  for name in $names; do
    if [[ $name == -- ]]; then hint="; ${AFTER_HINT:-"the loader's options come"} after --"; else set_option "${name%=}" ''; fi
  done
  WORDS=() AFTER=()
  while (($# > 0)); do
    name=${1%%=*} name=${name#--}
    case $1 in
      -h | --help) help=1 ;;
      --)
        if [[ -z $hint ]]; then wrong_use "no option '--'"; fi
        AFTER=("${@:2}")
        break
        ;;
      --[a-z]*)
        if [[ $name == *[!a-z0-9-]* ]]; then wrong_use "no option '$1'$hint"; fi
        if [[ $names == *" $name "* ]]; then
          if [[ $1 == *=* ]]; then wrong_use "--$name takes no value"; fi
          set_option "$name" 1
        elif [[ $names == *" $name= "* ]]; then
          if [[ $1 != *=* ]]; then
            value=${2:-}
            shift $(($# > 1))
          else
            value=${1#*=}
          fi
          if [[ -z $value ]]; then wrong_use "--$name needs a value"; fi
          set_option "$name" "$value"
        else
          wrong_use "no option '--$name'${COMMAND:+ of $COMMAND}$hint"
        fi
        ;;
      -?*) wrong_use "no option '$1'$hint" ;;
      *)
        WORDS+=("$1")
        if ((${#WORDS[@]} > words_max)); then wrong_use "unexpected argument '$1'"; fi
        ;;
    esac
    shift
  done
  if [[ -n $help ]]; then
    usage
    exit 0
  fi
}

# take_help NAMES WORD…: for a script whose options its jar judges: with -h among the words it ends as
# take_options does.
take_help() {
  local word
  for word in "${@:2}"; do
    if [[ $word == @(-h|--help) ]]; then take_options "$1" "$#" "${@:2}"; fi
  done
}

set_option() {
  local variable=OPT_${1//-/_}
  printf -v "${variable^^}" '%s' "$2"
}

# add_given ARRAY OPTION…: adds each option that was given, with its value.
add_given() {
  local -n words=$1
  local name value
  for name in "${@:2}"; do
    value=OPT_${name//-/_} value=${value^^} value=${!value}
    if [[ -n $value ]]; then words+=("--$name" "$value"); fi
  done
}

# is_change GIVEN RUNNING: an option that was not given changes nothing.
is_change() { [[ -n $1 && $1 != "$2" ]]; }

# check_list LIST CHECK…: runs the check with each word between the commas as its last argument.
check_list() {
  local word
  while IFS= read -r -d , word; do "${@:2}" "$word"; done <<<"$1,"
}

# refuse_loader_options NAME|NAME…: the script sets these options of the loader itself.
refuse_loader_options() {
  local word
  for word in "${AFTER[@]}"; do
    if [[ $word =~ ^--?($1)(=|$) ]]; then wrong_use "-${BASH_REMATCH[1]} is set by $SAY_AS; leave it out of the loader's options"; fi
  done
}

# check_whole OPTION VALUE MIN MAX
check_whole() {
  if [[ ! $2 =~ ^[0-9]{1,9}$ ]] || ((10#$2 < $3 || 10#$2 > $4)); then wrong_use "$1 is '$2'; it takes a whole number from $3 to $4"; fi
}

# check_decimal OPTION VALUE: a plain number above 0.
check_decimal() {
  if [[ ! $2 =~ ^[0-9]{1,8}(\.[0-9]{1,3})?$ || $2 =~ ^[0.]*$ ]]; then wrong_use "$1 is '$2'; it takes a number above 0"; fi
}

# take_whole_machine: --cell-cpus 0 alone means the whole machine, its memory too.
take_whole_machine() { if [[ $OPT_CELL_CPUS =~ ^0+(\.0+)?$ && -z $OPT_CELL_MEM ]]; then OPT_CELL_MEM=0; fi; }

# make_out DIR: makes the folder for records and sets OUT to its absolute path.
make_out() {
  mkdir -p -- "$1" 2>/dev/null || die "can't create the folder $1"
  OUT=$(cd -- "$1" && pwd -P)
  if [[ ! -w $OUT ]]; then die "can't write in $OUT"; fi
}
