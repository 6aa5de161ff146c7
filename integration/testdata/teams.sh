# The checks between the commands of docs/operate/security/teams.md. They use the functions of nodes.sh.

as() { edri "${@:2}" --tls "certs/$1"; }

# restart_everything makes new workers replay the runs from their histories.
restart_everything() {
  for team in billing shipping; do await "as $team workflow history $team-1 | grep step.completed"; done
  kill -9 '%?team.py billing' '%?team.py shipping' && crash n1 n2 n3 &&
    launch n1 && launch n2 && launch n3 && ready n1 && ready n2 && ready n3 || return
  for team in billing shipping; do
    EDRI_TLS=certs/$team python3 team.py $team &
    uses_its_other_objects $team && logs_in $team || return
  done
}

uses_its_other_objects() {
  as "$1" subscriptions create "$1.mail" --stream-prefix "$1/" --from now &&
    as "$1" schedule create "$1.daily" --every 24h --type day.ended --stream "$1/days" --source "/$1" &&
    as "$1" kv bucket create "$1" && as "$1" kv put --bucket "$1" "$1-1" 1
}

console() { curl -sSL --cacert certs/admin/ca.crt -b "$1.cookies" -c "$1.cookies" "${@:3}" "https://${EDRI_URL%%,*}/console/$2"; }
page() { console "$1" "$2" -H "Edri-Console-Ticket: $(cat "$1.ticket")"; }

logs_in() {
  edri roles bind "token/$1" "$1" && console "$1" login -f -d "token=$(edri tokens create "$1")" >"$1.ticket"
}

both_runs_fail() {
  for team in billing shipping; do
    await "as $team workflow ls --status failed | grep $team-1"
    as $team workflow show $team-1 | grep "lacks the right.*reports/$team" &&
      page $team "run?id=$team-1" | grep -c "lacks the right.*reports/$team" || return
    await "as $team cluster status | grep 'ALARM.*$team.order.*missing permission'"
  done
}

both_runs_complete() { as billing workflow wait billing-1 | grep north-shop && as shipping workflow wait shipping-1 | grep west-shop; }

answers_a_request() {
  as "$1" subscriptions create "$1.prices" --stream "$1/prices" || return
  EDRI_TLS=certs/$1 python3 -c "import edri; edri.Client().consume('$1.prices', lambda _: [edri.Respond('ten')])" &
  as "$1" request call --type price.asked --stream "$1/prices" --source "/$1" | grep ten
}

# lists TEAM prints the overviews that a team can get.
lists() {
  for command in 'events query -o jsonl' 'streams ls' 'workflow ls' 'workflow failures' 'subscriptions ls' 'schedule ls' 'cluster status'; do
    as "$1" $command || return
  done
  for path in '' events streams runs failures workflows workers subscriptions schedules keys queues; do page "$1" "$path" || return; done
}

# details TEAM RUN prints what a team gets if it asks for a run by its id or by the position of its first event.
details() {
  local first
  first=$(edri events query --stream "run/$2" --limit 1 -o json | sed -n 's/.*position": *"\([0-9]*\)".*/\1/p')
  for command in "workflow history $2" "events query --stream run/$2 -o jsonl" "events get $first"; do
    as "$1" $command 2>&1 | tr -d '\n'
    echo
  done
  for path in "run?id=$2" "history?id=$2" "event?position=$first"; do
    page "$1" "$path" | tr -d '\n'
    echo
  done
}

# sees_only TEAM CUSTOMER OTHER_TEAM OTHER_CUSTOMER
sees_only() {
  lists "$1" >seen && grep -c "$2" seen && ! grep -E "$4|$3-1|$3/|/$3|$3.mail|$3.daily" seen &&
    details "$1" "$1-1" >seen && ! grep -v "$2" seen &&
    details "$1" "$3-1" >seen && ! grep -E "$4|reports/$3" seen
}

teams_are_apart() { sees_only billing north-shop shipping west-shop && sees_only shipping west-shop billing north-shop; }

refused_worker_is_shown() {
  sed -i.old '/billing/s/ work,//' teams.yaml && edri roles apply teams.yaml &&
    as billing workflow start billing.order --id billing-2 --input '"south-shop"' &&
    await "as billing workflow show billing-2 2>&1 | grep 'missing permission.*client/billing lacks the right {may: .work'"
}
