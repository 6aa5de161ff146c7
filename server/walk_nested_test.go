package server

import (
	"regexp"
	"strings"
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/workflows"
)

// nested are the operations within others, with the right that each needs beside that of the outer
// one; "": none, since it stays within the caller's own run.
var nested = map[string]string{
	"KeyOp.put":    "write keys",
	"KeyOp.delete": "write keys",
	"KeyOp.get":    "read keys",

	"ScheduleAction.append":  "append streams",
	"ScheduleAction.request": "append streams",
	"ScheduleAction.keys":    "write keys",
	"ScheduleAction.start":   "start workflows",

	"RunRecord.send_request":   "append streams",
	"RunRecord.await_event":    "read streams",
	"RunRecord.start_child":    "start workflows",
	"RunRecord.ask_permit":     "use queues",
	"RunRecord.send":           "start workflows",
	"RunRecord.drop_permit":    "",
	"RunRecord.cancel_child":   "",
	"RunRecord.set_timer":      "",
	"RunRecord.cancel_timer":   "",
	"RunRecord.drop_request":   "",
	"RunRecord.drop_event":     "",
	"RunRecord.finish_update":  "",
	"RunRecord.set_attributes": "",
	"RunRecord.end":            "",
}

// outer are operations with a place for one within them.
var outer = map[protoreflect.Name]struct {
	message protoreflect.Message
	json    string
}{
	"KeyOp":          {(&edriv1.KeyOp{}).ProtoReflect(), `{"keyTransaction":{"then":[{HERE}]}}`},
	"ScheduleAction": {(&edriv1.ScheduleAction{}).ProtoReflect(), `{"createSchedule":{"name":"outer/s","spec":{"every":3600000000000,"action":{HERE}}}}`},
	"RunRecord":      {(&edriv1.RunRecord{}).ProtoReflect(), `{"advanceRun":{"id":"r","advance":1,"records":[{"time":1,"kind":"KIND","data":"{}",HERE}]}}`},
}

// kindOf is the kind of the record that does something.
var kindOf = map[protoreflect.Name]string{
	"set_timer": workflows.KindTimerSet, "cancel_timer": workflows.KindTimerCanceled,
	"send_request": workflows.KindRequestSent, "drop_request": workflows.KindRequestDropped,
	"await_event": workflows.KindEventAwaited, "drop_event": workflows.KindEventDropped,
	"start_child": workflows.KindChildStarted, "cancel_child": workflows.KindChildCanceled,
	"ask_permit": workflows.KindPermitAsked, "drop_permit": workflows.KindPermitDropped, "send": workflows.KindRunStarted,
	"finish_update": workflows.KindUpdateCompleted, "set_attributes": workflows.KindAttributesSet, "end": workflows.KindCompleted,
}

// Who may have an operation executed needs the rights of those within it too.
func TestOperationsWithinOthersNeedTheirOwnRights(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := newGate(t)
	g.endedRun()
	g.endedTunnel()
	g.bind(access.Worker, access.Worker)
	if err := g.admin.SetRole(g.ctx, client.Role{Name: "outer", Grants: []client.Grant{
		{May: []string{"define"}, Names: map[string][]string{"schedules": {"outer/*"}}},
		{May: []string{"work"}, Names: map[string][]string{"workflows": {"*"}}},
		{May: []string{"consume"}, Names: map[string][]string{"subscriptions": {"*"}}},
	}}); err != nil {
		t.Fatal(err)
	}
	g.bind("outer", "outer")

	found := 0
	for in, o := range outer {
		choices := o.message.Descriptor().Oneofs().Get(0).Fields()
		for i := range choices.Len() {
			field := choices.Get(i)
			name := string(in) + "." + string(field.Name())
			right, known := nested[name]
			if found++; !known {
				t.Errorf("the table lacks %s", name)
			}
			value := sample(field.Name())
			if field.Message() != nil {
				value = sample(field.Message().Name())
			}
			op := strings.NewReplacer("KIND", kindOf[field.Name()], "HERE", `"`+field.JSONName()+`":`+value).Replace(o.json)
			g.wantRefused(name, right, op)
		}
	}
	if found != len(nested) {
		t.Errorf("%d operations, the table has %d", found, len(nested))
	}
	g.wantRefused("a comparison", "read keys", `{"keyTransaction":{"compare":[`+samples["CompareKey"]+`],"then":[]}}`)
	g.wantRefused("the other branch", "write keys", `{"keyTransaction":{"otherwise":[{"put":`+samples["PutKey"]+`}]}}`)
	g.wantRefused("a change of a schedule", "append streams", `{"updateSchedule":{"name":"outer/s","spec":`+sampleSpec+`}}`)

	// Effects of a delivery and of an advance.
	operations := (&edriv1.Op{}).ProtoReflect().Descriptor().Fields()
	for i := range operations.Len() {
		field := operations.Get(i)
		if n := field.Number(); n > ops.Append && n < ops.MachineFirst || n == ops.Settle || n == ops.AdvanceRun || n == ops.Once {
			continue // alone or first in their commits, or allowed
		}
		for _, first := range []string{"settle", "advance_run"} {
			name, both := string(field.Name())+" with "+first, []string{sampleOp(operations.ByName(protoreflect.Name(first))), sampleOp(field)}
			switch field.Number() {
			case ops.ClaimRequest, ops.AttachTunnel: // they need the right to consume, as settle does
			case ops.Receive, ops.WithdrawRequest, ops.DismissLinkLosses: // they are for links, not for workers
				if code, answer := g.commit(access.Worker, both...); code != "permission_denied" && !strings.Contains(answer, "must stand first") {
					t.Errorf("%s: the answer is %s, want a refusal", name, answer)
				}
			default:
				g.wantRefused(name, " ", both...)
			}
		}
	}
}

var refusal = regexp.MustCompile(`token/outer lacks the right \{may: \[(\w+)\], (\w+): `)

// wantRefused checks that a worker may do something, and one who has only the outer right may not.
func (g *gate) wantRefused(name, right string, ops ...string) {
	g.Helper()
	code, answer := g.commit(access.Worker, ops...)
	g.want([]string{access.Worker}, access.Worker, name, code, answer)
	code, answer = g.commit("outer", ops...)
	found := refusal.FindStringSubmatch(answer)
	switch {
	case strings.Contains(answer, "there is no run r"): // which is hidden
	case right == "" && code == "permission_denied", right != "" && found == nil, len(right) > 1 && found[1]+" "+found[2] != right:
		g.Errorf("%s: the answer is %s, want that the caller lacks the right %q", name, answer, right)
	}
}
