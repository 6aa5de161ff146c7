package run

import (
	"encoding/json"
	"testing"
	"time"

	"pgregory.net/rapid"
)

func same(t *rapid.T, got []byte, v any) {
	t.Helper()
	want, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	if string(got) != string(want) {
		t.Fatalf("got  %s\nwant %s", got, want)
	}
}

// The records written by hand are those that encoding/json writes.
func TestRecordsAreWrittenAsTheirStructs(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		r := StepRecord{
			Seq:     rapid.Uint64().Draw(t, "seq"),
			Name:    rapid.String().Draw(t, "name"),
			Attempt: rapid.Int().Draw(t, "attempt"),
			Started: time.Unix(rapid.Int64Range(0, 1<<34).Draw(t, "s"), rapid.Int64Range(0, 999_999_999).Draw(t, "ns")).UTC(),
			RetryIn: rapid.SampledFrom([]string{"", "1.5s", "2ms"}).Draw(t, "retry"),
			Blocks:  rapid.Bool().Draw(t, "blocks"),
			Asked:   rapid.Uint64().Draw(t, "asked"),

			Compensation: rapid.Bool().Draw(t, "compensation"),
		}
		if rapid.Bool().Draw(t, "result") {
			r.Result, _ = json.Marshal(rapid.String().Draw(t, "text"))
		}
		if rapid.Bool().Draw(t, "heartbeat") {
			r.Heartbeat, _ = json.Marshal(rapid.String().Draw(t, "details"))
		}
		if rapid.Bool().Draw(t, "error") {
			r.Error = &Error{Type: rapid.String().Draw(t, "type"), Final: rapid.Bool().Draw(t, "final")}
		}
		same(t, AppendStep(nil, &r), r)
		d := time.Duration(rapid.Int64().Draw(t, "d"))
		same(t, AppendTimer(nil, r.Seq, d), TimerRecord{Seq: r.Seq, For: d.String()})
		same(t, AppendSeq(nil, r.Seq), Seq{r.Seq})
	})
}
