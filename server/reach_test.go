package server

import (
	"encoding/base64"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/internal/base/slow"
)

// role gives a new token a role of its own. Each grant is "VERB,VERB OBJECT NAME,NAME".
func (g *gate) role(name string, grants ...string) {
	g.Helper()
	r := client.Role{Name: name}
	for _, grant := range grants {
		f := strings.Fields(grant)
		r.Grants = append(r.Grants, client.Grant{May: strings.Split(f[0], ","), Names: map[string][]string{f[1]: strings.Split(f[2], ",")}})
	}
	if err := g.admin.SetRole(g.ctx, r); err != nil {
		g.Fatal(err)
	}
	g.bind(name, name)
}

// do commits operations, and returns the answer.
func (g *gate) do(as string, ops ...string) string {
	g.Helper()
	_, answer := g.ask(as, "Events/Commit", `{"ops":[`+strings.Join(ops, ",")+`]}`)
	return answer
}

// wantAnswer checks that an answer matches a pattern, and names nothing of payroll.
func (g *gate) wantAnswer(what, answer, pattern string) {
	g.Helper()
	if !regexp.MustCompile(pattern).MatchString(answer) || strings.Contains(answer, "payroll") {
		g.Errorf("%s: the answer is %s, want %s", what, answer, pattern)
	}
}

// run returns all that an administrator sees of the last run of an id.
func (g *gate) run(id string) string {
	g.Helper()
	_, answer := g.ask(access.Admin, "Workflows/Get", `{"id":"`+id+`"}`)
	if !strings.Contains(answer, `"number"`) {
		g.Fatalf("run %s: %s", id, answer)
	}
	return answer
}

func startOp(workflow, id, more string) string {
	return fmt.Sprintf(`{"startRun":{"id":%q,"type":%q,"version":1%s}}`, id, workflow, more)
}

const (
	uses       = `,"conflict":"USE"`
	signals    = uses + `,"signal":{"name":"approved"}`
	terminates = `,"conflict":"TERMINATE"`
	succeeds   = `^\{\s*"(position|results)"`
)

// An operation needs the right to each thing that it finds, not only to the names in its request.
func TestOperationsNeedTheRightsToWhatTheyFind(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := newGate(t)
	g.do(access.Admin, `{"defineWorkflow":{"name":"mine","version":1}}`, `{"defineWorkflow":{"name":"payroll","version":1}}`)
	g.role("starter", "start,work workflows mine", "define,control schedules *")
	g.role("owner", "start,signal,control,work workflows mine", "define,control schedules *")
	g.role("both", "start workflows mine", "signal,control workflows payroll")
	for name, test := range map[string]func(*gate){
		"starts": testStarts, "children": testChildren, "an id that changes hands": testIDChanges, "schedules": testScheduledStarts,
		"delayed events": testDelayed, "responses": testResponses, "types": testTypePlans, "lists": testReveals, "alarms": testRunOfAlarm,
	} {
		t.Run(name, func(t *testing.T) {
			within := *g
			within.T = t
			test(&within)
		})
	}
}

func testStarts(g *gate) {
	for i, c := range []struct {
		as, other, more string
		ended           bool
		want            string
	}{
		{"owner", "payroll", signals, false, "another workflow"},
		{"owner", "payroll", terminates, false, "another workflow"},
		{"owner", "payroll", uses, false, "another workflow"},
		{"owner", "payroll", "", false, "another workflow"},
		{"owner", "payroll", "", true, "another workflow"},
		{"owner", "payroll", `,"reuse":"NEVER"`, true, "another workflow"},
		{"starter", "mine", signals, false, `permission_denied.*signal`},
		{"starter", "mine", terminates, false, `permission_denied.*control`},
		{"starter", "mine", uses, false, succeeds},
		{"starter", "mine", terminates, true, succeeds},
		{"starter", "mine", signals, true, succeeds},
		{"owner", "mine", signals, false, succeeds},
		{"owner", "mine", terminates, false, succeeds},
		{"both", "payroll", signals, false, "another workflow"},
		{"both", "payroll", terminates, false, succeeds},
		{access.Admin, "payroll", terminates, false, succeeds},
	} {
		id := fmt.Sprint("start-", i)
		g.do(access.Admin, startOp(c.other, id, ""))
		if c.ended {
			g.do(access.Admin, `{"terminateRun":{"id":"`+id+`"}}`)
		}
		before := g.run(id)
		g.wantAnswer(fmt.Sprint(c), g.do(c.as, startOp("mine", id, c.more)), c.want)
		if changed := g.run(id) != before; changed != (c.want == succeeds && c.more != uses) {
			g.Errorf("%v: the run has changed: %v", c, changed)
		}
	}
}

func testChildren(g *gate) {
	g.do(access.Admin, startOp("payroll", "victim", ""), startOp("mine", "parent", ""))
	before := g.run("victim")
	answer := g.do("owner", `{"advanceRun":{"id":"parent","advance":1,"nonce":1,"records":[{"time":1,"kind":"`+kindOf["start_child"]+`","data":"{}",
		"startChild":{"seq":1,"start":{"id":"victim","type":"mine","version":1`+terminates+`}}}]}}`)
	g.wantAnswer("the advance", answer, succeeds)
	g.wantAnswer("the parent, which hears that its child failed", g.run("parent"), `"unread":\s*"1"`)
	if after := g.run("victim"); after != before {
		g.Errorf("the run was %s, and is %s", before, after)
	}
}

// The id goes to another workflow between the check and apply: here by an earlier operation of the commit.
func testIDChanges(g *gate) {
	g.role("racer", "start,signal,control,work workflows mine", "start workflows payroll")
	for i, op := range []string{
		`{"signalRun":{"id":"ID","signal":{"name":"s"}}}`, `{"updateRun":{"id":"ID","updateId":"u","name":"n"}}`, `{"cancelRun":{"id":"ID"}}`,
		`{"terminateRun":{"id":"ID"}}`, `{"pauseRun":{"id":"ID","paused":true}}`, `{"retryRun":{"id":"ID"}}`, `{"deleteRun":{"id":"ID"}}`,
		`{"completeStep":{"id":"ID","step":"s","result":"1","through":1}}`,
		`{"advanceRun":{"id":"ID","advance":1}}`, startOp("mine", "ID", terminates),
	} {
		id := fmt.Sprint("race-", i)
		g.do(access.Admin, startOp("mine", id, ""))
		g.wantAnswer(op, g.do("racer", startOp("payroll", id, terminates), strings.Replace(op, "ID", id, 1)), "another workflow")
	}
}

func testScheduledStarts(g *gate) {
	schedule := func(op, name, overlap, start string) string {
		return fmt.Sprintf(`{%q:{"name":%q,"spec":{"every":3600000000000,"overlap":%q,"action":{"start":{%s}}}}}`, op, name, overlap, start)
	}
	trigger := func(name string) string { return g.must(access.Admin, "Schedules/Trigger", `{"name":"`+name+`"}`) }
	fixed := `"id":"monthly","type":"mine"` + terminates
	g.wantAnswer("without control", g.do("starter", schedule("createSchedule", "a", "SKIP", fixed)), "permission_denied.*control")
	g.wantAnswer("with control", g.do("owner", schedule("createSchedule", "a", "ALLOW", fixed)), succeeds)
	// The run comes after the schedule. The rights of whoever triggers do not count.
	g.do(access.Admin, startOp("payroll", "monthly", ""))
	before := g.run("monthly")
	g.wantAnswer("the fire", trigger("a"), "another workflow")
	if after := g.run("monthly"); after != before {
		g.Errorf("the run was %s, and is %s", before, after)
	}
	g.do(access.Admin, schedule("updateSchedule", "a", "SKIP", fixed))
	trigger("a")
	g.wantAnswer("after the fire of an administrator's schedule", g.run("monthly"), `"mine"`)

	// A new spec cancels the runs of the old one only if its maker may start them.
	for as, canceled := range map[string]bool{"owner": false, access.Admin: true} {
		id := "of-" + as
		g.do(access.Admin, schedule("createSchedule", id, "SKIP", `"type":"payroll","id":"`+id+`"`))
		trigger(id)
		before := g.run(id)
		g.wantAnswer("the update", g.do(as, schedule("updateSchedule", id, "CANCEL_OTHER", `"type":"mine"`)), succeeds)
		trigger(id)
		if got := g.run(id) != before; got != canceled {
			g.Errorf("after an update by %s the old run has changed: %v", as, got)
		}
	}
}

func eventJSON(id, kind string) string {
	return fmt.Sprintf(`{"id":%q,"source":"/s","specVersion":"1.0","type":"t","attributes":{"edrikind":{"ceString":%q}}}`, id, kind)
}

func testDelayed(g *gate) {
	g.role("delayer", "append streams mine/*")
	later := func(stream, id string) string {
		return `{"appendLater":{"stream":"` + stream + `","at":4102444800000000000,"event":` + eventJSON(id, "notification") + `}}`
	}
	cancel := func(id string) string { return `{"cancelLater":{"source":"/s","id":"` + id + `"}}` }
	g.do(access.Admin, later("payroll/1", "theirs"), later("", "by-source"), later("mine/1", "ours"))
	g.wantAnswer("another's event", g.do("delayer", cancel("theirs")), "permission_denied")
	g.wantAnswer("an event without a stream", g.do("delayer", cancel("by-source")), "permission_denied")
	g.wantAnswer("no event", g.do("delayer", cancel("none")), "not_found")
	g.wantAnswer("an own event, put off", g.do("delayer", cancel("ours"), later("mine/2", "ours")), succeeds)
	g.wantAnswer("an event that the check did not see", g.do("delayer", later("mine/3", "new"), cancel("new")), "since the rights were checked")
	g.wantAnswer("the administrator", g.do(access.Admin, cancel("theirs")), succeeds)
}

func testResponses(g *gate) {
	g.role("responder", "respond streams mine/*", "consume subscriptions asked")
	g.must(access.Admin, "Subscriptions/Create", `{"name":"asked","start":{"now":true},"config":{"stream":"payroll/asked"}}`)
	field := func(name, answer string) string {
		return regexp.MustCompile(`"` + name + `":\s*"([^"]+)"`).FindStringSubmatch(answer)[1]
	}
	send := func(stream string) string {
		return field("position", g.must(access.Admin, "Requests/Send", `{"stream":"`+stream+`","event":`+eventJSON(stream, "request")+`}`))
	}
	respond := func(request string) string {
		return `{"respond":{"request":` + request + `,"stream":"mine/answers","event":` + eventJSON("to-"+request, "response") + `}}`
	}
	hidden, delivered := send("payroll/1"), send("payroll/asked")
	settle := `{"settle":{"subscription":"asked","position":` + delivered + `,"token":"` +
		field("token", g.must("responder", "Subscriptions/Fetch", `{"subscription":"asked","wait":5000000000}`)) + `"}}`
	g.wantAnswer("a guessed request", g.do("responder", respond(hidden)), "permission_denied")
	g.wantAnswer("a request to come", g.do("responder", respond("1000000")), "permission_denied")
	g.wantAnswer("with the settlement of another", g.do("responder", settle, respond(hidden)), "permission_denied")
	_, answer := g.ask("responder", "Events/Commit", `{"each":true,"ops":[`+settle+`,`+respond(delivered)+`]}`)
	g.wantAnswer("with a settlement that may fail alone", answer, "permission_denied")
	g.wantAnswer("with its settlement", g.do("responder", settle, respond(delivered)), `"responded":\s*\{\s*"position"`)
	g.wantAnswer("in an own stream", g.do("responder", respond(send("mine/1"))), `"responded":\s*\{\s*"position"`)
}

// The verdict on a schema would tell what hidden events contain.
func testTypePlans(g *gate) {
	g.role("definer", "read,define types pay.*")
	g.do(access.Admin, `{"append":{"stream":"payroll/2","event":{"id":"paid","source":"/s","specVersion":"1.0","type":"pay.made","textData":"7000",
		"attributes":{"datacontenttype":{"ceString":"application/json"}}}}}`)
	apply := func(as, file string, dry bool) string {
		_, answer := g.ask(as, "Types/Apply", fmt.Sprintf(`{"dryRun":%v,"file":%q}`, dry, base64.StdEncoding.EncodeToString([]byte(file))))
		return answer
	}
	const guess = "set: pay\ntypes: {pay.made: {data: {type: integer, maximum: 5000}}}"
	g.wantAnswer("the administrator's plan", apply(access.Admin, guess, true), "would be refused")
	g.wantAnswer("another plan", apply("definer", guess, true), `"is":\s*"new"\s*\}`)

	apply(access.Admin, "set: payroll\ntypes: {salary.set: {}}", false)
	g.wantAnswer("a type of a hidden set", apply("definer", "set: pay\ntypes: {salary.set: {}}", true), "permission_denied")
	g.wantAnswer("the list", g.must("definer", "Types/List", `{}`), `^\{\}`)
	if answer := apply("definer", "set: payroll\ntypes: {pay.made: {}}", true); !strings.Contains(answer, "permission_denied") || strings.Contains(answer, "salary") {
		g.Errorf("a file that replaces a hidden set: %s", answer)
	}
}

func testReveals(g *gate) {
	g.role("pauser", "control schedules *", "read producers *")
	g.do(access.Admin, `{"createSchedule":{"name":"p","spec":{"every":3600000000000,"action":{"start":{"type":"payroll"}}}}}`)
	g.do(access.Admin, `{"openProducer":{"name":"import"}}`)
	g.wantAnswer("a pause", g.must("pauser", "Schedules/Pause", `{"name":"p","paused":true}`), `"paused":\s*true`)
	g.wantAnswer("producers", g.must("pauser", "Events/ListProducers", `{}`), "import")
	g.wantAnswer("versions of no workflow", g.must("pauser", "Workflows/ListVersions", `{"workflow":"none"}`), `^\{\}`)
}

// Alarms name runs, so whoever reads them is not told that there is no such run.
func testRunOfAlarm(g *gate) {
	g.bind(access.Operator, access.Operator)
	g.do(access.Admin, startOp("payroll", "stuck", ""))
	for _, procedure := range []string{"Get", "Wait", "Retry", "Terminate"} {
		_, answer := g.ask(access.Operator, "Workflows/"+procedure, `{"id":"stuck"}`)
		g.wantAnswer(procedure, answer, "permission_denied.*run stuck")
	}
}
