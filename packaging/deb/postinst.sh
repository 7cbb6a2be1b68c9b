#!/usr/bin/env bash
# Makes the services' user. Starts and restarts nothing: a cell runs its own copy of jars and runtime.
set -euo pipefail

if [[ $1 != configure ]]; then exit 0; fi
if ! getent passwd queencell >/dev/null; then
  useradd --system --user-group --no-create-home --home-dir /nonexistent --shell /usr/sbin/nologin queencell
fi
install -d /var/lib/queencell
if [[ -d /run/systemd/system ]]; then systemctl daemon-reload; fi
if [[ -z ${2:-} ]]; then echo 'To start a cell now and at every boot: systemctl enable --now queencell@default'; fi
for home in /var/lib/queencell/*; do
  if [[ -e $home/up ]]; then echo "The cell in $home runs the former release until: systemctl reload-or-restart queencell@${home##*/}"; fi
done
