#!/bin/sh
# An upgrade restarts a running node. A first installation starts nothing: the first start creates
# a cluster, so the operator must edit the settings before it.
set -e

# dpkg passes "configure" and any earlier version. rpm passes the number of installed versions.
case "$1:${2:+earlier}" in
configure:earlier | [2-9]:) upgrade=yes ;;
configure: | 1:) upgrade=no ;;
*) exit 0 ;;
esac

if [ -f /etc/systemd/system/edri.service ]; then
  echo "edri: /etc/systemd/system/edri.service hides the package's unit. Delete that file to use this package."
elif [ $upgrade = no ]; then
  echo "edri: check /etc/edri/edri.yaml, then run: systemctl enable --now edri"
fi

[ -d /run/systemd/system ] || exit 0
systemctl daemon-reload || true
if [ $upgrade = yes ]; then
  # deb-systemd-invoke obeys the operator's policy-rc.d.
  "$(command -v deb-systemd-invoke || echo systemctl)" try-restart edri.service ||
    echo "edri: the node did not restart. See: journalctl -u edri" >&2
fi
