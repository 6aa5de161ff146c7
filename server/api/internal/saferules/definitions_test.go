package saferules_test

import (
	"fmt"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/server/api/internal/saferules"
)

func TestMistakesInDefinitionsAreRefusedButStoredOnesStayEditable(t *testing.T) {
	t.Parallel()
	const star = `filter: '{"exact":{"type":"order.*"}}'`
	const skipping = `every: 1 catch_up: ALL action {start {}}`
	old := stored{
		spec:   encode(t, new(edriv1.ScheduleSpec), skipping+" limit: 2"),
		config: encode(t, new(edriv1.SubscriptionConfig), star+` where: "a" target {push: "u" secret: "k"}`),
	}
	for op, want := range map[string]string{
		`create_schedule {name: "new" spec {` + skipping + `}}`:                                 "missed times at once",
		`create_schedule {name: "new" spec {every: 1 catch_up: ALL action {append {}}}}`:        "<nil>",
		`create_schedule {name: " new" spec {every: 1}}`:                                        "begin or end with a space",
		`create_bucket {name: "new "}`:                                                          "begin or end with a space",
		`update_schedule {name: "old" spec {` + skipping + ` limit: 2}}`:                        "<nil>",
		`update_schedule {name: "old" spec {every: 1}}`:                                         "<nil>",
		`update_schedule {name: "old" spec {every: 1 limit: 3}}`:                                "has fired 2 times",
		`update_schedule {name: "old" spec {every: 1 limit: 3} limit_counts: IN_ALL}`:           "<nil>",
		`create_subscription {name: "new" config {` + star + `}}`:                               "no wildcard",
		`create_subscription {name: "new" config {` + star + `} linked: true}`:                  "<nil>",
		`create_subscription {name: "new" config {stream_prefix: "a/*"}}`:                       "no wildcard",
		`create_subscription {name: "old" ensure: true config {where: "b" ` + star + `}}`:       "<nil>",
		`create_subscription {name: "old" ensure: true config {` + star + `}}`:                  "where condition",
		`create_subscription {name: "old" ensure: true config {where: "a"}}`:                    "condition on the type",
		`create_subscription {name: "old" ensure: true config {version: 1}}`:                    "<nil>",
		`update_subscription {name: "old" config {where: "a" target {push: "v"} ` + star + `}}`: "secret",
		`update_subscription {name: "old" force: true config {target {push: "v"}}}`:             "<nil>",
	} {
		if _, err := saferules.Complete(encode(t, new(edriv1.Commit), "ops {"+op+"}"), old); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %q", op, err, want)
		}
	}
}

func TestADefinitionDropsNoOrderingKeyByOmission(t *testing.T) {
	t.Parallel()
	const keyed = `ordering_key: "stream"`
	const signals = `target {signal: "s" run_id: "stream"}`
	const omits = `create_subscription {name: "old" ensure: true config {}}`
	for _, c := range []struct{ before, op, want string }{
		{keyed, omits, "ordering key"},
		{keyed, `update_subscription {name: "old" config {}}`, "ordering key"},
		{keyed, `update_subscription {name: "old" force: true config {}}`, "<nil>"},
		{keyed, `create_subscription {name: "old" ensure: true config {version: 1}}`, "<nil>"},
		{keyed, `create_subscription {name: "old" ensure: true config {ordering_key: "subject"}}`, "<nil>"},
		{keyed, `create_subscription {name: "old" ensure: true config {` + signals + `}}`, "<nil>"},
		{keyed + " " + signals, omits, "<nil>"},
	} {
		old := stored{config: encode(t, new(edriv1.SubscriptionConfig), c.before)}
		if _, err := saferules.Complete(encode(t, new(edriv1.Commit), "ops {"+c.op+"}"), old); !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s after %s: got %v, want %q", c.op, c.before, err, c.want)
		}
	}
}

// Release 0.7.0 cannot decode the field, and this meaning must also work while the feature level is held.
func TestALimitFromNowNeedsNoFieldInTheLog(t *testing.T) {
	t.Parallel()
	sent := encode(t, new(edriv1.Commit), `ops {update_schedule {name: "old" spec {limit: 3} revision: 1 limit_counts: FROM_NOW}}`)
	encoded, err := saferules.Complete(sent, nothingStored)
	var got, want edriv1.Commit
	encode(t, &want, `ops {update_schedule {name: "old" spec {limit: 3} revision: 1}}`)
	if err != nil || proto.Unmarshal(encoded, &got) != nil || !proto.Equal(&got, &want) {
		t.Errorf("got %v, %v", &got, err)
	}
}
