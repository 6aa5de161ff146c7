# Stands in for the machines of docs/operate/production.md, and causes the incidents of docs/incidents.
# The node n1 has the file n1.yaml, the data directory n1, its secrets in secrets/n1, and its process id in $n1.
# The test replaces all addresses in this file, as it does in the pages.

await() { until eval "$1"; do sleep 0.1; done; }

launch() {
  env -u EDRI_URL -u EDRI_TLS edri-server run --config "$1.yaml" "${@:2}" 2>>"$1.log" &
  printf -v "$1" %s $!
}
ready() { await "edri cluster ready --server unix:$1/admin.sock --timeout 1s 2>/dev/null"; }
start() { launch "$@" && ready "$1"; }
stop() { kill "${!1}" && wait "${!1}"; }
restart() { stop "$1" && start "$@"; }
crash() { for node; do kill -9 "${!node}"; wait "${!node}" || true; done; }
lose() { crash "$@" && rm -r "$@" && mkdir "$@"; }

# systemctl start|stop|restart edri acts on the node of $host.
systemctl() { [ "$2" = edri ] && "$1" "$host"; }

deploy() {
  export EDRI_URL=10.0.0.1:7420,10.0.0.2:7420,10.0.0.3:7420 EDRI_TLS=certs/admin
  sed -i.old 's/^peers:.*/join: [10.0.0.1:7420]/' n4.yaml &&
    edri certs create n1=10.0.0.1 n2=10.0.0.2 n3=10.0.0.3 &&
    edri archive keygen backup.key && mkdir -p secrets/n{1,2,3} && tee secrets/n{1,2,3}/backup.key <backup.key >/dev/null &&
    launch n1 && launch n2 && launch n3 && ready n1 && ready n2 && ready n3 &&
    edri events append --type order.placed --stream order/1 --data '{"total":7}' &&
    edri events append --type order.paid --stream order/1 --data '{"by":"card"}' &&
    settle
}

# settle waits until all nodes have all writes.
settle() {
  for node in n1 n2 n3; do await "edri events query --limit 1 --consistency linearizable --server unix:$node/admin.sock"; done
}

move_n3() {
  sed -i.old 's/10.0.0.3:7420/10.0.0.5:7420/; s/10.0.0.3:7421/10.0.0.5:7421/' n3.yaml && restart n3 &&
    await 'edri cluster ready --server 10.0.0.5:7420'
}

sees_subscriptions() {
  edri subscriptions create billing --from first &&
    await "curl -fsS --cacert $1/ca.crt --cert $1/client.crt --key $1/client.key https://{$EDRI_URL}/metrics | grep 'subscription=.billing'"
}

bills_with() {
  command -v python3 || return 0 # the worker needs it
  cat "$1" >>n1.yaml && restart n1 && await 'edri subscriptions show billing' &&
    edri events append --type order.placed --stream order/2 --data '{"total":7}' &&
    edri events tail --type bill.made --from 1 --limit 1
}

restores() {
  lose n1 && edri restore "$1" --data-dir n1 --node-id n1 --raft-advertise 10.0.0.1:7421 --paused && start n1 &&
    edri cluster resume && edri events query --stream order/1 | grep order.paid && edri events append --type order.placed
}

back_up_and_lose_all() {
  edri backup sunday.edri && edri events append --type order.sent --stream order/1 &&
    edri backup monday.edri --since sunday.edri && lose n1 n2 n3
}

fill_disks() {
  for node in n2 n3; do
    restart $node --disk-reserve 1024GiB || return
    await "edri cluster status | grep -A1 'ALARM: $node.*below its reserve' | grep docs/incidents/full-disk.md"
  done
  await '! edri events append --type order.placed --timeout 2s'
}

free_disks() { restart n2 && restart n3 && await 'edri events append --type order.placed'; }

damage() {
  stop "$1" && edri inspect "$1" &&
    LC_ALL=C sed -i 's/order.paid/order.pbid/' "$1"/data-*/journal/00000000000000000001.seg
}

park_event() {
  edri subscriptions create labels --type order.placed --from first || return
  cat >park.sh <<'END'
echo '{"hello":{"protocol":1,"name":"labels"}}'
while read -r line; do
  echo "$line" | sed -n 's/^{"deliver":{"id":\([0-9]*\),.*/{"park":{"id":\1,"reason":"no address"}}/p'
done
END
  edri worker run --subscription labels -- sh park.sh &
  await 'edri cluster status | grep docs/incidents/dead-letters.md'
}

fail_run() {
  orders -payments 127.0.0.1:7470 2>>orders.log &
  orders -pay http://127.0.0.1:7470/wrong 2>>orders.log &
  orders -place o-1 && await "edri workflow show o-1 | grep 'payment service: 404'" && edri workflow pause o-1
}

edri_hq() { env -u EDRI_TLS edri --server 127.0.0.1:7480 "$@"; }

stop_link() {
  env -u EDRI_URL -u EDRI_TLS edri-server dev --data-dir hq --listen 127.0.0.1:7480 --raft-listen 127.0.0.1:7481 2>hq.log &
  echo '{set: sales, types: {sale.returned: {data: {type: object, required: [total]}}}}' >types.yaml
  await 'edri_hq types apply types.yaml' &&
    edri links create hq --to http://127.0.0.1:7480 --as shop --send 'sale.*' &&
    edri events append --source /shop --type sale.returned --data '{}' &&
    await 'edri links show hq | grep refused'
}

# archived waits until a restore can reach the last event.
archived() {
  local last
  last=$(edri events query --reverse --limit 1 --consistency linearizable -o json | sed -n 's/.*position": *"\([0-9]*\)".*/\1/p') &&
    await "edri archive status | awk '/^restorable/ { to = \$NF } END { exit to < ${last:?} }'"
}

# lose_work does the same work before and after the position $last.
lose_work() {
  archive=$PWD/archive && mkdir "$archive" || return
  for node in n1 n2 n3; do
    echo "archive: $archive" >>$node.yaml && restart $node --archive-lag 200ms || return
  done
  orders -payments 127.0.0.1:7470 2>>orders.log &
  orders -pay http://127.0.0.1:7470 2>>orders.log &
  work_on kept && last=$(edri sql -o csv 'select :last' | tail -1 | tr -dc 0-9) && work_on lost && ship signaled && archived
}

# ship completes an order with a signal. The history records the count of signals beside the hashes of steps.
ship() {
  orders -place "$1" && edri workflow signal "$1" shipped --input '{"carrier":"post","parcel":"X"}' &&
    await "edri workflow ls --status completed | grep $1"
}

work_on() {
  orders -place "$1" && await "edri workflow history $1 | grep 'step.completed.*charge'" &&
    edri workflow cancel "$1" && await "edri workflow ls --status canceled | grep $1" &&
    edri events append --type order.placed --id "placed-$1" &&
    edri events append --type stripe.paid --source shop/hooks/stripe --id "hook-$1" && settle
}

lists_lost_work() {
  grep -E 'run/lost,[0-9a-f]{32},charge,' steps.csv && grep ,refund, steps.csv && grep run/lost cancels.csv &&
    grep 'run/signaled,.*,complete,' steps.csv && ! grep -vE '^stamp,|,run/[^,]+,[0-9a-f]{32},' steps.csv &&
    grep placed-lost deliveries.csv && grep hook-lost webhooks.csv && ! grep kept ./*.csv
}
