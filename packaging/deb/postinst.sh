#!/usr/bin/env bash
# Makes the services' user and the first cell's options. Starts and restarts nothing: a cell runs its own copy of jars and runtime.
set -euo pipefail

if [[ $1 != configure ]]; then exit 0; fi
if ! getent passwd queencell >/dev/null; then
  useradd --system --user-group --no-create-home --home-dir /nonexistent --shell /usr/sbin/nologin queencell
fi
install -d /var/lib/queencell
# No conffile: every operator edits it, so dpkg would stop an upgrade to ask whether to replace those options.
if [[ -z ${2:-} && ! -e /etc/queencell/default.env ]]; then install -m 0600 -t /etc/queencell /usr/share/queen-cell/default.env; fi
if [[ -d /run/systemd/system ]]; then systemctl daemon-reload; fi
if [[ -z ${2:-} ]]; then echo 'To start a cell now and at every boot: systemctl enable --now queencell@default'; fi
for home in /var/lib/queencell/*; do
  if [[ -e $home/up ]]; then echo "The cell in $home runs the former release until: systemctl reload-or-restart queencell@${home##*/}"; fi
done
