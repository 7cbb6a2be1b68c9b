#!/usr/bin/env bash
# Stops the cells of /etc/queencell while the scripts for that are still there.
set -euo pipefail

if [[ $1 != remove ]]; then exit 0; fi
if [[ -d /run/systemd/system ]]; then systemctl stop 'queencell@*.service'; fi
for file in /etc/queencell/*.env; do
  home=/var/lib/queencell/$(basename -- "$file" .env)
  if [[ -e $home/up ]]; then queencell down --force --home "$home"; fi
done
