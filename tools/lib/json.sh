# Builds JSON, and has cell.jar read it.

# json_string TEXT: in quotes, for a body.
json_string() {
  local backslash=\\ text
  text=${1//"$backslash"/"$backslash$backslash"} text=${text//\"/"$backslash"\"}
  printf '"%s"' "$text"
}

# json_at POINTER…: the values at or below these places of HTTP_BODY, one a line.
json_at() { "$JAVA" "${CELL_JVM[@]}" -Xlog:disable -cp "$(tools_jar_path)" dev.queencell.cell.output.JsonValues "$@" <<<"$HTTP_BODY"; }

# json_lists POINTER VALUE
json_lists() {
  local values
  values=$(json_at "$1") || die "can't read the JSON of a response"
  [[ $'\n'$values$'\n' == *$'\n'"$2"$'\n'* ]]
}
