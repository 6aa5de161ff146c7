package saferules_test

import (
	"bytes"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/prototext"
	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/api/internal/saferules"
)

// encode encodes a message that is given in protobuf's text format.
func encode(t *testing.T, m proto.Message, text string) []byte {
	t.Helper()
	if err := prototext.Unmarshal([]byte(text), m); err != nil {
		t.Fatal(err)
	}
	b, err := proto.Marshal(m)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// stored has one schedule and one subscription, both with the name old. The schedule has fired twice.
type stored struct{ spec, config []byte }

func (s stored) Schedule(name string) ([]byte, uint64) {
	if name != "old" {
		return nil, 0
	}
	return s.spec, 2
}

func (s stored) Subscription(name string) []byte { return map[string][]byte{"old": s.config}[name] }

func (stored) CheckWhere(*event.Subscription) error { return nil }

func (stored) RepeatsPlainID([]byte) bool { return false }

var nothingStored saferules.Stored = stored{}

// The node adds the text between « and » to each commit.
var completions = map[string]string{
	"appends beside a write":  `ops {append {stream: "a" «fail_if_duplicate: true»}} ops {put_key {key: "k"}} ops {append {«fail_if_duplicate: true»}}`,
	"append beside a start":   `ops {append {stream: "a" «fail_if_duplicate: true»}} ops {start_run {type: "w"}}`,
	"option already set":      `ops {append {fail_if_duplicate: true}} ops {put_key {key: "k"}}`,
	"appends alone":           `ops {append {stream: "a"}} ops {append {stream: "b"}}`,
	"append beside checks":    `ops {once {key: "o"}} ops {check_stream {stream: "b"}} ops {compare_key {key: "k"}} ops {append {stream: "a"}}`,
	"append beside reads":     `ops {append {stream: "a"}} ops {key_transaction {compare {key: "k"} then {get {key: "k"}}}}`,
	"append beside a delete":  `ops {append {«fail_if_duplicate: true»}} ops {key_transaction {then {get {key: "k"}} otherwise {delete {key: "k"}}}}`,
	"independent operations":  `each: true ops {append {stream: "a"}} ops {put_key {key: "k"}}`,
	"effects of a handler":    `ops {settle {subscription: "s"}} ops {append {stream: "a"}} ops {put_key {key: "k"}}`,
	"start by a handler":      `ops {settle {subscription: "s"}} ops {start_run {conflict: USE «same_workflow: true»}}`,
	"advance of a run":        `ops {advance_run {}} ops {append {stream: "a"}} ops {start_run {conflict: USE}}`,
	"start that uses a run":   `ops {start_run {type: "w" conflict: USE «same_workflow: true» pass_signal: true}}`,
	"start of a new run":      `ops {start_run {type: "w"}}`,
	"update":                  `ops {update_run {id: "r" name: "n" «same_name: true»}}`,
	"new schedule":            `ops {create_schedule {name: "s" spec {every: 1 action {start {conflict: USE «same_workflow: true»}}}}}`,
	"changed schedule":        `ops {update_schedule {name: "s" spec {action {start {conflict: USE «same_workflow: true»}}} revision: 2}}`,
	"subscription":            `ops {create_subscription {name: "s" config {max_hold_age: 1 «on_loss: "alarm"»} ensure: true}}`,
	"subscription, no config": `ops {create_subscription {name: "s" «config {on_loss: "alarm"}» ensure: true}}`,
	"changed subscription":    `ops {update_subscription {name: "s" config {stream: "a" «on_loss: "alarm"»}}}`,
	"allowed losses":          `ops {create_subscription {name: "s" config {on_loss: "allow"}}}`,
	"subscription of a link":  `ops {create_subscription {name: "s" config {stream: "a"} linked: true}}`,
	"target that signals":     `ops {create_subscription {config {target {start_workflow: "w" signal: "s" «same_workflow: true»} on_loss: "allow"}}}`,
	"target that only starts": `ops {create_subscription {config {target {start_workflow: "w"} on_loss: "allow"}}}`,
	"stored target":           `ops {update_subscription {config {target {start_workflow: "w" signal: "s" maker: "ann"} on_loss: "allow"}}}`,
}

func TestCommitsGetTheSafeOptions(t *testing.T) {
	t.Parallel()
	for name, text := range completions {
		var without string
		for part := range strings.SplitSeq(text, "»") {
			before, _, _ := strings.Cut(part, "«")
			without += before
		}
		sent := encode(t, new(edriv1.Commit), without)
		kept := bytes.Clone(sent)
		encoded, err := saferules.Complete(sent, nothingStored)
		var got, want edriv1.Commit
		encode(t, &want, strings.NewReplacer("«", "", "»", "").Replace(text))
		if err != nil || proto.Unmarshal(encoded, &got) != nil || !proto.Equal(&got, &want) {
			t.Errorf("%s: got %v and %v, want %v", name, &got, err, &want)
		}
		if !bytes.Equal(sent, kept) {
			t.Errorf("%s: the caller's bytes have changed", name)
		}
		if again, _ := saferules.Complete(encoded, nothingStored); !bytes.Equal(again, encoded) {
			t.Errorf("%s: a second pass changes the commit", name)
		}
	}
}

func TestAppendsAloneCostNoAllocation(t *testing.T) {
	commit := encode(t, new(edriv1.Commit), completions["appends alone"])
	if n := testing.AllocsPerRun(10, func() { _, _ = saferules.Complete(commit, nothingStored) }); n != 0 {
		t.Errorf("got %v allocations", n)
	}
}

func TestOnlyNewCronStepsAreRefused(t *testing.T) {
	t.Parallel()
	spec := encode(t, new(edriv1.ScheduleSpec), `cron: "*/90 * * * *" exclude_cron: "* */30 * * *"`)
	for text, want := range map[string]event.Code{
		`create_schedule {name: "new" spec {cron: "*/90 * * * *"}}`:                                          event.CodeInvalid,
		`create_schedule {name: "new" spec {cron: "*/30 * * * *"}}`:                                          "",
		`create_schedule {name: "new" spec {every: 1 exclude_cron: "* */30 * * *"}}`:                         event.CodeInvalid,
		`update_schedule {name: "new" spec {cron: "*/90 * * * *"}}`:                                          event.CodeInvalid,
		`update_schedule {name: "old" spec {cron: "*/90 * * * *" exclude_cron: "* */30 * * *" zone: "UTC"}}`: "",
		`update_schedule {name: "old" spec {cron: "*/120 * * * *"}}`:                                         event.CodeInvalid,
		`update_schedule {name: "old" spec {cron: "*/90 * * * *" exclude_cron: "* */40 * * *"}}`:             event.CodeInvalid,
	} {
		_, err := saferules.Complete(encode(t, new(edriv1.Commit), "ops {"+text+"}"), stored{spec: spec})
		if (err == nil) != (want == "") || err != nil && event.CodeOf(err) != want {
			t.Errorf("%s: got %v, want the code %q", text, err, want)
		}
	}
}
