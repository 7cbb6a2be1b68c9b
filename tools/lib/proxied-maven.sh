#!/usr/bin/env bash
# proxied-maven.sh MVN ARGUMENT…: runs Maven with the proxies that curl would take from the environment, unless Maven
# has one of its own. Only a settings file gives every Maven a proxy with a password, so they go into a copy of the
# global settings.
set -euo pipefail
shopt -s extglob

# settings_of FILE: its text without comments; empty settings where there is no file.
settings_of() {
  local LC_ALL=C text='<settings></settings>'
  if [[ -r $1 ]]; then text=$(<"$1"); fi
  while [[ $text == *'<!--'*'-->'* ]]; do
    printf '%s' "${text%%'<!--'*}"
    text=${text#*'-->'}
  done
  printf '%s' "$text"
}

has_active_proxy() {
  local rest=$1
  while [[ $rest == *'<proxy>'* ]]; do
    rest=${rest#*'<proxy>'}
    if [[ ${rest%%'</proxy>'*} != *'<active>false'* ]]; then return 0; fi
  done
  return 1
}

# element NAME PERCENT-ENCODED-TEXT: nothing for an empty text.
element() {
  local text=${2//\\/%5C}
  if [[ -n $text ]]; then printf '<%s><![CDATA[%b]]></%s>' "$1" "${text//%/\\x}" "$1"; fi
}

# direct_hosts: no_proxy as Maven's patterns. A name stands for its subdomains too.
direct_hosts() {
  local host hosts patterns=''
  IFS=', ' read -r -a hosts <<<"${no_proxy:-${NO_PROXY:-}}"
  for host in "${hosts[@]}"; do
    if [[ $host =~ ^[A-Za-z0-9.*_:-]+$ ]]; then patterns+="|${host#.}|*.${host#.}"; fi
  done
  printf '%s' "${patterns#|}"
}

# proxy PROTOCOL URL
proxy() {
  if [[ -z $2 ]]; then return 0; fi
  if [[ ! ${2#http://} =~ ^(([^:/]*)(:([^/]*))?@)?([^]:/@[]+|\[[0-9A-Fa-f:]+\])(:([0-9]+))?/?$ ]]; then
    printf '[ERROR] Maven goes without %s_proxy, which is not http://[USER:PASSWORD@]HOST:PORT; name a proxy in ~/.m2/settings.xml\n' "$1" >&2
    return 0
  fi
  printf '<proxy><id>%s_proxy</id><protocol>%s</protocol>' "$1" "$1"
  element username "${BASH_REMATCH[2]}"
  element password "${BASH_REMATCH[4]}"
  element host "${BASH_REMATCH[5]}"
  element port "${BASH_REMATCH[7]:-1080}"
  element nonProxyHosts "$(direct_hosts)"
  printf '</proxy>'
}

for_all=${all_proxy:-${ALL_PROXY:-}}
for_https=${https_proxy:-${HTTPS_PROXY:-$for_all}}
own_options=" ${MAVEN_ARGS:-} ${MAVEN_OPTS:-} ${JAVA_TOOL_OPTIONS:-}"
# Given a proxy for HTTP alone, Maven would send HTTPS there too.
if [[ -z $for_https || $own_options == *@(.proxyHost=|socksProxyHost=| -gs| --global-settings)* ]]; then exec "$@"; fi
if [[ ! $("$1" -B --version 2>/dev/null) =~ Maven\ home:\ ([^$'\n']+) ]]; then exec "$@"; fi
global=$(settings_of "${BASH_REMATCH[1]}/conf/settings.xml")
if has_active_proxy "$global$(settings_of ~/.m2/settings.xml)"; then exec "$@"; fi

global=${global/<proxies*( )\/>/}
if [[ $global != *'</proxies>'* ]]; then global="${global%'</settings>'*}<proxies></proxies></settings>"; fi
# The copy may hold passwords, so it loses its name before it is written.
copy=$(mktemp)
exec 7<>"$copy"
rm -- "$copy"
{
  printf '%s' "${global%'</proxies>'*}"
  proxy https "$for_https"
  proxy http "${http_proxy:-$for_all}"
  printf '</proxies>%s' "${global#*'</proxies>'}"
} >&7
exec "$1" --global-settings /proc/self/fd/7 "${@:2}"
