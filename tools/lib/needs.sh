# Reports missing programs, with the command that installs them on this system. Sourced by
# say.sh.

OS_RELEASE=/etc/os-release

# Packages that are not named like their program. INSTALLER/PROGRAM wins over PROGRAM.
declare -gA PACKAGE_OF=(
  [awk]=gawk [cmp]=diffutils [find]=findutils [flock]=util-linux [setpriv]=util-linux [setsid]=util-linux
  ['dpkg-deb']=dpkg [javac]=java-25-openjdk-devel ['apt-get/javac']=openjdk-25-jdk-headless ['dnf/shellcheck']=ShellCheck
  ['dnf/python3-venv']=python3 [npx]=npm [ip]=iproute ['apt-get/ip']=iproute2 [go]=golang [gofmt]=golang ['apt-get/xz']=xz-utils
)

# install_command PROGRAM…: the command that installs them; on an unknown system their names.
install_command() {
  local key value installer='' program package packages='' sudo=''
  if [[ -r $OS_RELEASE ]]; then
    while IFS='=' read -r key value; do
      case $key=$value in
        ID*=*debian* | ID*=*ubuntu*) installer=apt-get ;;
        ID*=*fedora* | ID*=*rhel*) installer=dnf ;;
      esac
    done <"$OS_RELEASE"
  fi
  for program in "$@"; do
    package=${PACKAGE_OF["$installer/$program"]:-${PACKAGE_OF[$program]:-$program}}
    if [[ "$packages " != *" $package "* ]]; then packages+=" $package"; fi
  done
  if ((EUID != 0)); then sudo='sudo '; fi
  case $installer in
    # A fresh system has no lists of packages.
    apt-get) printf '%sapt-get update && %sapt-get install%s' "$sudo" "$sudo" "$packages" ;;
    dnf) printf '%sdnf install%s' "$sudo" "$packages" ;;
    *) printf 'the package manager of this system (%s)' "$*" ;;
  esac
}

# need_programs PROGRAM…: all that are missing, in one message.
need_programs() {
  local program
  local -a missing=()
  for program in "$@"; do
    if ! command -v "$program" >/dev/null; then missing+=("$program"); fi
  done
  if ((${#missing[@]} > 0)); then die "missing: ${missing[*]}; install with: $(install_command "${missing[@]}")"; fi
}

# Bash calls this for a program that only a rare path needs, and that nobody asked for beforehand.
command_not_found_handle() {
  note "missing: $1; install with: $(install_command "$1")"
  return 127
}
