#!/bin/sh
# Creates the user edri, unless it exists. No script deletes it, because it owns the data.
set -e

getent group edri >/dev/null || groupadd --system edri
getent passwd edri >/dev/null ||
  useradd --system --gid edri --home-dir /var/lib/edri --no-create-home --shell /usr/sbin/nologin edri
