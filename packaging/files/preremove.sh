#!/bin/sh
# Stops the node when the package is removed, but not when it is upgraded.
set -e

case "$1" in
remove | 0)
  if [ -d /run/systemd/system ]; then
    systemctl stop edri.service || true
  fi
  if command -v systemctl >/dev/null; then
    systemctl --no-reload disable edri.service || true
  fi
  ;;
esac
