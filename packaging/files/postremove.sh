#!/bin/sh
# The data in /var/lib/edri stays, even after a purge.
set -e

if [ -d /run/systemd/system ]; then
  systemctl daemon-reload || true
fi
