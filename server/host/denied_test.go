package host_test

import (
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/workflows"
)

func TestAMissingPermissionStopsOnlyItsPartOfAWorker(t *testing.T) {
	slow.Test(t)
	n := newNode(t)
	n.subscribe("mail", "bill")
	allow := func(subscriptions, names string) {
		n.must(n.SetRole(n.ctx, client.Role{Name: "app", Grants: []client.Grant{
			{May: []string{"define", "read"}, Names: map[string][]string{"workflows": {"*"}}},
			{May: []string{"work"}, Names: map[string][]string{"workflows": strings.Fields(names)}},
			{May: []string{"consume"}, Names: map[string][]string{"subscriptions": strings.Fields(subscriptions)}},
		}}))
	}
	allow("mail bill", "v w")
	admin, err := n.CreateToken(n.ctx, "admin", time.Time{})
	n.must(err)
	token, err := n.CreateToken(n.ctx, "app", time.Time{})
	n.must(err)
	n.must(n.BindRole(n.ctx, "token/admin", "admin"))
	n.must(n.BindRole(n.ctx, "token/app", "app"))
	n.must(n.UnbindRole(n.ctx, "anonymous", "admin"))
	n.Client = n.as(admin)

	hello := strings.Replace(workflowW, "[", `[{"name":"v","version":1},`, 1) + `,"subscriptions":[{"name":"mail"},{"name":"bill"}]`
	connect := func() *sdk {
		return n.connect(script{hello: hello, code: func(f *flow) { f.returns("7") }}, "Authorization", "Bearer "+token)
	}
	handles := func(s *sdk, subscription string) {
		t.Helper()
		n.must(n.Append(n.ctx, "in", event.ExpectAny, event.Event{Type: subscription, Source: "/test"}))
		delivery := s.next("deliver")
		equal(t, delivery.Subscription, subscription)
		s.say(`{"ack":{"id":%d}}`, delivery.ID)
	}
	goesOn := func(s *sdk) {
		t.Helper()
		var denials string
		for !strings.Contains(denials, `subscriptions: [\"mail\"]`) || !strings.Contains(denials, `workflows: [\"v\"]`) {
			if report := s.next("log"); strings.Contains(report.Message, "lacks a permission") {
				denials += report.line
			}
		}
		equal(t, n.result("1"), "7")
	}

	s := connect()
	allow("bill", "w")
	goesOn(s)
	allow("mail bill", "w")
	handles(s, "mail")
	s.say(`{"bye":{}}`)
	equal(t, s.next("bye").Code, "")

	allow("bill", "w")
	s = connect() // the permissions are missing from the start
	goesOn(s)
	handles(s, "bill")
	run, _, err := n.StartRun(n.ctx, workflows.Start{Type: "v"})
	n.must(err)
	allow("mail bill", "v w")
	handles(s, "mail")
	outcome, err := n.WaitRun(n.ctx, run)
	n.must(err)
	equal(t, string(outcome.Result), "7")

}
