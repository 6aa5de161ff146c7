# The command line and the gateway as clients of the rolling upgrade: sh load.sh NAME WORKER.
# $EDRI is the last release's command line. If $GATEWAY is set, the order's event goes through that gateway.
set -e
trap exit TERM # after the current command, so that no process is left
edri() { "$EDRI" "$@" --timeout 1m; }
name=$1 worker=$2 number=0
while :; do
  number=$((number + 1))
  id=$name-$number
  if [ -n "$GATEWAY" ]; then
    curl -fsS --retry 5 -o /dev/null "$GATEWAY/orders" -H "Idempotency-Key: order-of-the-load-$id" \
      -H 'Content-Type: application/json' -d "{\"id\":\"$id\"}"
  else
    edri events append --stream load/placed --type "$worker.placed" --data "{\"id\":\"$id\"}"
  fi
  edri workflow start "$worker" --id "$id" --input "\"$id\""
  edri workflow signal "$id" approved --input '"yes"'
  edri workflow wait "$id"
  echo "finished $id"
  sleep 0.2 # leaves processor time to the other tests
done
