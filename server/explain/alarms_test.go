package explain

import (
	"errors"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/internal/base/slow"
)

func TestAlarmsLeadToTheirPlaces(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	for text, want := range map[string][3]string{
		`subscription "a b" has been stuck since 2026-01-01T00:00:00Z: events wait from position 1 on; it has no members`: {"subscription", "a b", "edri subscriptions show 'a b'"},
		`subscription "mail" holds back 3 events behind 1 dead letter, the first at position 4`:                           {"subscription", "mail", "edri subscriptions dead mail"},
		`subscription "hook": is paused because the receiver answered 410 Gone`:                                           {"subscription", "hook", "edri subscriptions show hook"},
		`2 more subscriptions are stuck`:                                            {"subscription", "", "edri subscriptions ls"},
		`workflow fulfil: 1,200 runs have failed. The first is o/1`:                 {"failure", "fulfil", "edri workflow failures fulfil"},
		`workflow fulfil: 3 of its runs are paused by a failure, the first is o/1`:  {"workflow", "fulfil", `edri workflow ls --filter 'failing = true and type = "fulfil"'`},
		`workflow fulfil, version 2: 1 run waits for a worker, the first is o/1`:    {"workflow", "fulfil", "edri workflow versions fulfil"},
		`queue bank: 2,000 runs and steps wait, the oldest for more than 1h0m0s`:    {"queue", "bank", "edri queues show bank"},
		`link hq is down: the other side does not call`:                             {"link", "hq", "edri links show hq"},
		`schedule nightly does not fire as long as its run n/1 is paused: edri ...`: {"schedule", "nightly", "edri schedule show nightly"},
		`the certificate of node n1 expires at 2026-01-01 00:00:00`:                 {"node", "", ""},
	} {
		twice := Node{Status: client.Status{Alarms: []string{text}}}
		got := Alarms([]Node{twice, twice})
		if len(got) != 1 || [3]string{got[0].Kind, got[0].Name, got[0].Command} != want || got[0].Text != text {
			t.Errorf("%s\ngot %+v, want %q", text, got, want)
		}
	}
}

func TestAStuckTargetIsNotBlamedOnWorkers(t *testing.T) {
	t.Parallel()
	for _, end := range []string{"its target takes no events", "its target has 1 of 2 pending events"} {
		got := alarmOf(`subscription "hook" has been stuck since noon: events wait; ` + end)
		if got.Name != "hook" || got.Advice != "Check its target." {
			t.Errorf("got %+v", got)
		}
	}
}

func TestHealthInOneSentence(t *testing.T) {
	t.Parallel()
	ready, silent := Node{Status: client.Status{Ready: true}}, Node{Err: errors.New("no route")}
	full := Node{Status: client.Status{Ready: true, Members: []client.Member{{Voter: true, Leader: true, Pulse: client.Pulse{DiskFree: 1, DiskReserve: 2}}}}}
	for _, c := range []struct {
		nodes  []Node
		alarms int
		want   string
	}{
		{[]Node{ready}, 0, "The cluster takes writes. All is well."},
		{[]Node{ready, ready, silent}, 2, "The cluster takes writes. 1 node does not answer. 2 things need you."},
		{[]Node{full}, 1, "The cluster takes no new events: its disks are full. 1 thing needs you."},
		{[]Node{{}, silent}, 0, "The cluster takes no writes: no node that answers has a leader and has caught up."},
		{[]Node{silent}, 0, "No node answers."},
	} {
		if got := Health(c.nodes, c.alarms); got != c.want {
			t.Errorf("got  %s\nwant %s", got, c.want)
		}
	}
}
