# Builds JSON, and parses it by calling cell.jar.

# json_object NAME=TEXT|NAME:=JSON…: an object of these fields, in their order. An empty word adds no field.
json_object() {
  local field name value code escape control fields='' backslash=\\
  for field; do
    name=${field%%=*} value=${field#*=}
    if [[ $name != *: ]]; then
      value=${value//"$backslash"/"$backslash$backslash"} value=\"${value//\"/"$backslash"\"}\"
      for ((code = 1; code < 32; code++)); do
        printf -v escape '\\u%04x' "$code"
        printf -v control %b "$escape"
        value=${value//"$control"/"$escape"}
      done
    fi
    fields+=${field:+,\"${name%:}\":$value}
  done
  printf '{%s}' "${fields#,}"
}

# json_at POINTER…: the values at or below these places of HTTP_BODY, one a line.
json_at() { "$JAVA" "${CELL_JVM[@]}" -Xlog:disable -cp "$(tools_jar_path)" dev.queencell.cell.output.JsonValues "$@" <<<"$HTTP_BODY"; }

# json_lists POINTER VALUE
json_lists() {
  local values
  values=$(json_at "$1") || die "can't read the JSON of a response"
  [[ $'\n'$values$'\n' == *$'\n'"$2"$'\n'* ]]
}
