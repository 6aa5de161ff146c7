package scale

import (
	"context"

	"github.com/edri-io/edri/client"
)

// Job is a client's work: N items, whose names begin with Name.
type Job struct {
	Client *client.Client
	URL    string
	Name   string
	N      int
	File   string // a path for a file or a folder of the job
	Other  string // the URL of a second cluster, if the feature is Linked
}

// Call does a job, and returns how many items it has handled.
type Call func(Job, context.Context) (int, error)

// Feature has the cases that share a node and its data.
type Feature struct {
	Name string
	// Usual is the usual number of items, and Bytes is the size of one item.
	Usual, Bytes int
	// Fill stores the items. It may be nil.
	Fill func(Job, context.Context) error
	// Serve answers the cases' requests or runs, until ctx ends. It may be nil.
	Serve func(Job, context.Context) error
	// Linked says that the feature needs a second cluster, whose costs do not count.
	Linked bool
	Cases  []Case
}

// Case is one use of a feature, through each interface that has it.
type Case struct {
	Name string
	// Share is 0 for a case that reads the feature's items. Other cases work on new items, one for each Share stored items.
	Share int
	// Prepare runs before the measurement of each interface. It may be nil.
	Prepare func(Job, context.Context) error
	// Await waits for work that goes on after the client has ended, and checks it. It is a part of the measurement, and may be nil.
	Await func(Job, context.Context) error
	// Exact says that more items than N are a wrong result too.
	Exact    bool
	Go, HTTP Call
	SDKs     bool // Python and TypeScript have the case
	// Command has the arguments of the command line, with the variables $name, $n, $file, $blob and $other. Double quotes
	// enclose an argument with spaces. The command must print a line for each item, unless Says or Await is set. A command with the
	// variable $i runs once for each item, and has fewer items.
	Command string
	Says    string // a part of the command's output
	Page    string // of the console; it must show $name
	Shows   string // a further part of the page
}

// Features is the table of all cases. In each feature, the cases that only read come first.
var Features = []Feature{
	{Name: "events", Usual: 2000, Bytes: storedBytes, Fill: Job.fillEvents, Cases: []Case{
		{Name: "read", Go: Job.readEvents, HTTP: Job.httpReadEvents, SDKs: true, Command: "events query --stream-prefix $name/ -o jsonl", Page: "events"},
		{Name: "streams", Go: Job.listStreams, HTTP: pages("Events/ListStreams", "streams", "name"), Command: "streams ls --prefix $name/ -o jsonl", Page: "streams"},
		{Name: "export", Command: "events export $file --stream-prefix $name/ -o json", Says: "$n"},
		{Name: "sql-rows", Exact: true, Command: `sql -o jsonl "select * from events where type = 'bench.order'"`},
		{Name: "sql-groups", Says: `"n":$n}`, Command: `sql -o jsonl "select sum(orders) n from
			(select count(*) orders from events where type = 'bench.order' group by data->>'customer')"`},
		{Name: "sql-join", Says: `"n":$n}`, Command: `sql -o jsonl "select count(*) n from events a join events b
			on a.data->>'customer' = b.data->>'customer' where a.stream = b.stream and a.type = 'bench.order' and b.type = 'bench.order'"`},
		{Name: "append", Share: 10, Go: Job.appendEvents, HTTP: Job.httpAppend, SDKs: true, Command: "events append --stream $name/$i --type bench.order"},
		{Name: "import", Share: 1, Prepare: Job.writeRows, Command: "events import $file.jsonl --type bench.row --subject-column id -o json", Says: "$n"},
	}},
	{Name: "searches", Usual: 200, Bytes: perMatch * storedBytes, Fill: Job.fillSearches, Cases: []Case{
		{Name: "where", Exact: true, Go: Job.search, HTTP: Job.httpSearch, SDKs: true, Command: "events query --where " + rare + " -o jsonl", Page: "events?where=" + rare},
	}},
	{Name: "types", Usual: 500, Bytes: itemBytes, Fill: Job.fillTypes, Cases: []Case{
		{Name: "list", Go: Job.listTypes, HTTP: Job.httpListTypes, Command: "types ls -o jsonl", Page: "types"},
		{Name: "validate", Share: 1, Go: Job.appendEvents, HTTP: Job.httpAppend, SDKs: true, Command: `events append --stream $name/$i --type bench.order --data {"total":1}`},
		{Name: "apply", Share: 10, Prepare: Job.writeTypes, Go: Job.applyTypes, Command: "types apply $file.json -o jsonl"},
	}},
	{Name: "keys", Usual: 2000, Bytes: storedBytes, Fill: Job.fillKeys, Cases: []Case{
		{Name: "list", Go: Job.listKeys, HTTP: pages("Keys/List", "keys", "key"), SDKs: true, Command: "kv ls $name/ -o jsonl", Page: "keys?bucket=default"},
		{Name: "sql", Exact: true, Command: `sql -o jsonl "select * from keys"`},
		{Name: "put", Share: 10, Go: Job.putKeys, HTTP: Job.httpPut, SDKs: true, Command: "kv put $name/$i value"},
		{Name: "lock", Share: 10, Go: Job.lock, HTTP: Job.httpLock, SDKs: true, Command: "kv put $name/$i holder --revision 0 --ttl 30s"},
	}},
	{Name: "changes", Usual: 10_000, Fill: Job.fillChanges, Cases: []Case{
		{Name: "watch", Go: Job.watchKeys, HTTP: Job.httpWatch, SDKs: true, Command: "kv watch --prefix $name/ --from 1 --limit $n -o jsonl"},
	}},
	{Name: "subscriptions", Usual: 500, Fill: Job.fillSubscriptions, Cases: []Case{
		{Name: "list", Go: Job.listSubscriptions, HTTP: pages("Subscriptions/List", "subscriptions", "name"), Command: "subscriptions ls --prefix $name -o jsonl", Page: "subscriptions"},
		{Name: "consume", Share: 1, Prepare: Job.fillBacklog, Go: Job.consume, HTTP: Job.httpConsume, SDKs: true, Command: "subscriptions consume $name --limit $n -o jsonl"},
	}},
	{Name: "pushes", Usual: 1000, Cases: []Case{
		{Name: "receive", Share: 1, Prepare: Job.fillOwnType, HTTP: Job.receivePushes},
	}},
	{Name: "tunnels", Usual: 1000, Fill: Job.fillTunnels, Serve: Job.answerTunnels, Cases: []Case{
		{Name: "list", Exact: true, Go: Job.listTunnels, Command: "tunnel ls --all -o jsonl", Page: "tunnels"},
		{Name: "live", Share: 1, Exact: true, Go: talk(false), SDKs: true, Command: "tunnel open --type bench.talk --data $n -o jsonl"},
		{Name: "kept", Share: 1, Exact: true, Go: talk(true), SDKs: true, Command: "tunnel open --type bench.talk --data $n --kept -o jsonl"},
	}},
	{Name: "requests", Usual: 200, Serve: Job.respond, Cases: []Case{
		{Name: "call", Share: 1, Go: Job.call, HTTP: Job.httpCall, SDKs: true, Command: "request call --stream $name/$i --type bench.asked"},
	}},
	{Name: "delayed", Usual: 2000, Bytes: storedBytes, Fill: Job.fillDelayed, Cases: []Case{
		{Name: "list", Go: Job.listDelayed, HTTP: Job.httpListDelayed, Command: "events delayed ls --stream-prefix $name/ -o jsonl"},
		{Name: "append", Share: 10, Go: Job.appendLater, HTTP: Job.httpAppendLater, SDKs: true, Command: "events append --stream $name/$i --type bench.order --deliver-at 1h"},
		{Name: "cancel", Share: 1, Prepare: Job.fillDelayed, Command: "events delayed cancel --stream-prefix $name/", Says: "$n delayed events canceled"},
	}},
	{Name: "schedules", Usual: 1000, Fill: Job.fillSchedules, Cases: []Case{
		{Name: "list", Go: Job.listSchedules, HTTP: pages("Schedules/List", "schedules", "name"), Command: "schedule ls --prefix $name/ -o jsonl", Page: "schedules"},
		{Name: "create", Share: 5, Go: Job.createSchedules, HTTP: Job.httpCreateSchedules, SDKs: true, Command: "schedule create $name/$i --every 24h --type bench.order"},
	}},
	{Name: "runs", Usual: 2500, Bytes: itemBytes, Fill: Job.fillRuns, Serve: Job.work, Cases: []Case{
		{Name: "list", Go: Job.listRuns, HTTP: Job.httpListRuns, SDKs: true, Command: "workflow ls -o jsonl", Page: "runs"},
		{Name: "sql", Exact: true, Command: `sql -o jsonl "select * from runs"`},
		{Name: "start", Share: 25, Go: Job.startRuns, HTTP: Job.httpStartRuns, SDKs: true, Command: "workflow start bench.steps --id $name/$i --input 3 --wait"},
	}},
	{Name: "signals", Usual: 400, Fill: Job.define, Serve: Job.work, Cases: []Case{
		{Name: "send", Share: 1, Prepare: Job.startReceiver, Await: Job.awaitReceiver, Go: Job.signal, HTTP: Job.httpSignal, SDKs: true, Command: "workflow signal $name item --input $i"},
	}},
	{Name: "queues", Usual: 1000, Bytes: itemBytes, Fill: Job.fillQueue, Serve: Job.work, Cases: []Case{
		{Name: "show", Exact: true, Go: Job.showQueue, HTTP: Job.httpShowQueue, Command: "queues show $name -o jsonl", Says: `"waiting":$n,`, Page: "queue?name=$name"},
		{Name: "drain", Await: Job.awaitEmptyQueue, Command: "queues resume $name"},
	}},
	{Name: "output", Usual: 10_000, Bytes: itemBytes, Fill: Job.fillOutput, Cases: []Case{
		{Name: "read", Exact: true, Go: Job.readOutput, SDKs: true, Command: "workflow output $name", Page: "run?id=$name", Shows: "<pre>…"},
		{Name: "write", Share: 2, Exact: true, Go: Job.writeOutput},
	}},
	{Name: "history", Usual: 100, Bytes: resultBytes, Fill: Job.fillHistory, Cases: []Case{
		{Name: "read", Go: Job.readHistory, SDKs: true, Command: "workflow history $name -o jsonl", Page: "history?id=$name"},
		{Name: "show", Command: "workflow show $name", Says: "completed", Page: "run?id=$name"},
	}},
	{Name: "blobs", Usual: 100, Bytes: pieceBytes, Fill: Job.fillBlob, Cases: []Case{
		{Name: "get", Go: Job.getBlob, HTTP: Job.httpGetBlob, SDKs: true, Command: "blob get -q $blob"},
		{Name: "put", Share: 2, Prepare: Job.writePieces, Go: Job.putBlob, HTTP: Job.httpPutBlob, SDKs: true, Command: "blob put -q $name $file", Says: "$name"},
	}},
	{Name: "owners", Usual: 1000, Bytes: 2 * storedBytes, Fill: Job.fillOwner, Cases: []Case{
		{Name: "show", Go: Job.showOwner, HTTP: Job.httpShowOwner, SDKs: true, Command: "owner show $name/o -o json", Says: "$n", Page: "owners?name=$name/o"},
		{Name: "erase", Share: 1, Prepare: Job.fillOwner, Command: "owner erase $name/o -o json", Says: "$n"},
	}},
	{Name: "links-out", Usual: 2000, Bytes: storedBytes, Linked: true, Fill: Job.fillEvents, Cases: []Case{
		{Name: "send", Await: atOther(Job.awaitEvents), Command: "links create other --to $other --as first --send bench.order --from first"},
	}},
	{Name: "links-in", Usual: 2000, Linked: true, Cases: []Case{
		{Name: "receive", Share: 1, Prepare: atOther(Job.fillEvents), Await: Job.awaitEvents, Command: "links create other --to $other --as first --receive bench.order --from first"},
	}},
	{Name: "gateway", Usual: 2000, Bytes: storedBytes, Fill: Job.fillSite, Cases: []Case{
		{Name: "list", Exact: true, HTTP: atGateway(Job.getLists)},
		{Name: "page", HTTP: atGateway(Job.getPage)},
		{Name: "stream", HTTP: atGateway(Job.getStream)},
		{Name: "post", Share: 5, Await: Job.awaitEvents, HTTP: atGateway(Job.postOrders)},
	}},
}
