#!/usr/bin/env bash
# Installs the missing tools that the tests need. As root, it installs Debian packages with apt-get. If POSTGRES_TO_INSTALL
# names a PostgreSQL release, it installs that release's programs into QUEENCELL_PG_PROGRAMS.
set -euo pipefail
cd -- "$(dirname -- "${BASH_SOURCE[0]}")/.."

# shellcheck source=/dev/null # checked on its own
SAY_AS=.ci/run && source tools/lib/say.sh

# install_quietly PACKAGE…: the tests run programs, not services. Debian starts a package's service at once unless
# policy-rc.d forbids that, and at each boot unless it is disabled. A machine's own policy and services stay as they are.
install_quietly() {
  local service status=0
  local -a new=()
  for service in caddy haproxy nginx prometheus; do
    if ! PATH=$PATH:/usr/sbin command -v "$service" >/dev/null; then new+=("$service"); fi
  done
  if [[ ! -e /usr/sbin/policy-rc.d ]]; then
    trap 'rm -f /usr/sbin/policy-rc.d' EXIT
    printf '#!/bin/sh\nexit 101\n' >/usr/sbin/policy-rc.d
    chmod 755 /usr/sbin/policy-rc.d
  fi
  DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "$@" || status=$?
  for service in "${new[@]}"; do
    # A machine may lack either of the two, and a package its script for the second.
    systemctl disable --quiet "$service" 2>/dev/null || update-rc.d "$service" disable 2>/dev/null || true
  done
  return "$status"
}

# need_tools: the Debian package of a tool has the tool's name unless said otherwise.
need_tools() {
  local tool
  local -A packages=([ss]=iproute2 [setpriv]=util-linux [flock]=util-linux [git]=git [jq]=jq [zip]=zip [xz]=xz-utils ['chromium-headless-shell']=chromium-headless-shell [curl]=curl [wget]=wget [caddy]=caddy [nginx]=nginx-light [haproxy]=haproxy [promtool]=prometheus [openssl]=openssl [bats]=bats [shellcheck]=shellcheck [shfmt]=shfmt)
  local -a missing=()
  for tool in "${!packages[@]}"; do
    if ! PATH=$PATH:/usr/sbin command -v "$tool" >/dev/null; then missing+=("${packages[$tool]}"); fi
  done
  # For the published client libraries; Debian packs the module that makes their folders by itself.
  if ! python3 -c 'import ensurepip, venv' 2>/dev/null; then missing+=(python3-venv); fi
  if [[ ! -d /usr/lib/cargo/bin/coreutils ]]; then missing+=(rust-coreutils); fi
  if ((${#missing[@]} == 0)); then return 0; fi
  if ((EUID != 0)) || ! command -v apt-get >/dev/null; then die "missing: ${missing[*]}; install with: $(install_command "${missing[@]}")"; fi
  say "installing ${missing[*]}"
  apt-get update -qq
  install_quietly "${missing[@]}"
}

# need_release TOOL RELEASE COMMAND…: for the languages, of which Debian has only older releases.
need_release() {
  local found
  found=$("${@:3}" 2>/dev/null | grep -oE '[0-9]+(\.[0-9]+)+' | head -n 1) || true
  if ! printf '%s\n' "$2" "$found" | sort -CV; then die "the tests need $1 $2 or newer on the PATH, and found ${found:-none}"; fi
}

need_release Python 3.15 python3 --version
need_release Node.js 26 node --version
need_release Go 1.27 go version
need_tools
if [[ -n ${POSTGRES_TO_INSTALL:-} ]]; then
  say "installing the programs of PostgreSQL $POSTGRES_TO_INSTALL"
  micromamba create -q -y -p "${QUEENCELL_PG_PROGRAMS%/bin}" -c conda-forge "postgresql=$POSTGRES_TO_INSTALL"
fi
