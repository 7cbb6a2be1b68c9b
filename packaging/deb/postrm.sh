#!/usr/bin/env bash
# The cells' data and the user who owns it stay, also at a purge.
set -euo pipefail

case $1 in
  remove) echo 'The data in /var/lib/queencell stays.' ;;
  purge) rm -f /etc/queencell/default.env /etc/systemd/system/multi-user.target.wants/queencell@*.service ;;
esac
if [[ -d /run/systemd/system ]]; then systemctl daemon-reload; fi
