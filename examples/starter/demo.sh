#!/bin/sh
# Runs one order on a temporary node. The arguments are the command that starts the worker.
set -eu
[ $# -gt 0 ] || { echo "usage: sh demo.sh WORKER..., or make demo" >&2; exit 2; }

dir=$(mktemp -d)
node= worker=
stop() {
  for process in $worker $node; do
    kill "$process" 2>/dev/null && wait "$process" || true
  done
  rm -rf "$dir"
}
trap stop EXIT
trap 'exit 130' INT TERM

# await PROCESS COMMAND repeats a command until it succeeds. It fails if the process exits first.
await() {
  until eval "$2" >/dev/null 2>&1; do
    kill -0 "$1" 2>/dev/null || { echo "demo: the node or the worker has exited" >&2; exit 1; }
    sleep 0.2
  done
}

# The node listens on free ports. The demo never calls the cluster that your environment names.
edri-server dev --data-dir "$dir/data" --listen 127.0.0.1:0 --raft-listen 127.0.0.1:0 >"$dir/addresses" &
node=$!
await $node 'grep API "$dir/addresses"'
unset EDRI_HOST_URL EDRI_TLS EDRI_TOKEN EDRI_TOKEN_FILE
EDRI_URL=$(awk '$1 == "API" { print $2 }' "$dir/addresses")
export EDRI_URL
await $node 'edri cluster ready'

"$@" &
worker=$!
await $worker 'edri workflow definitions | grep fulfil'

# show prints a command, and runs it.
show() {
  printf '\n$ %s\n' "$1"
  eval "$1"
}
show "edri workflow start fulfil --id order-1 --input '{\"id\":\"1\",\"total\":70}'"
show "edri workflow signal order-1 approved --input '\"Ann\"'"
show "edri workflow wait order-1 --within 2m"
show "edri workflow show order-1"
await $worker 'edri events query --stream invoices | grep invoice.made'
show "edri events query --stream invoices"
