# Parses and formats numbers, for people and for the kernel's files.

number_or_zero() { if [[ $1 =~ ^[0-9]+$ ]]; then printf '%s' "$1"; else printf 0; fi; }

# thousandths NUMBER: of a plain decimal number, since Bash computes with whole numbers.
thousandths() {
  local fraction=000
  if [[ $1 == *.* ]]; then fraction=${1#*.}000; fi
  printf '%d' "$((10#${1%.*}${fraction:0:3}))"
}

# number_in VALUE MIN MAX: whether it is 0 or a plain decimal number within the limits.
number_in() {
  local value
  if [[ ! $1 =~ ^[0-9]{1,6}(\.[0-9]{1,3})?$ ]]; then return 1; fi
  value=$(thousandths "$1")
  ((value == 0 || (value >= $(thousandths "$2") && value <= $(thousandths "$3"))))
}

# plain_number VALUE: the one way to write it (1.50 and 01.5 become 1.5), so that texts compare.
plain_number() {
  local text
  printf -v text '%.3f' "$1"
  while [[ $text == *.*0 ]]; do text=${text%0}; done
  printf '%s\n' "${text%.}"
}

machine_mem_gib() {
  local kib
  read -r _ kib _ </proc/meminfo
  printf '%.2f' "$((kib * 1000 / 1048576))e-3"
}
