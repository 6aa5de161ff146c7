package runwire

import (
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
)

// An advance's fields about signals reach the cluster unchanged. Without this test an
// error would show only when there are too many signals.
func TestAdvanceSaysWhatBecomesOfSignals(t *testing.T) {
	t.Parallel()
	end := run.End{Status: run.Continued, Next: &run.Start{Type: "t"}, Signals: []run.Signal{{Name: "a"}}, Carried: 5, Insist: true}
	got, err := advanceMessage(&run.Advance{
		Run: "r", Number: 1, Advance: 2, Nonce: 3,
		Carry: []run.Signal{{Name: "b", Input: []byte("1")}, {Name: "c"}}, CarryFrom: 4, Unreceived: 6, UnreceivedBytes: 7,
		Records: []run.Record{{Entry: 8, Do: nil}, {Kind: run.KindContinued, Do: end}},
	})
	if err != nil {
		t.Fatal(err)
	}
	want := &edriv1.AdvanceRun{
		Id: "r", Number: 1, Advance: 2, Nonce: 3,
		Carry: []*edriv1.RunSignal{{Name: "b", Input: "1"}, {Name: "c"}}, CarryFrom: 4, Unreceived: 6, UnreceivedBytes: 7,
		Records: []*edriv1.RunRecord{{Entry: 8}, {Kind: run.KindContinued, Time: got.Records[1].Time, Do: &edriv1.RunRecord_End{End: &edriv1.EndRun{
			Status: edriv1.RunStatus_CONTINUED, Next: &edriv1.StartRun{Type: "t"}, Signals: []*edriv1.RunSignal{{Name: "a"}}, Carried: 5, Insist: true,
		}}}},
	}
	if !proto.Equal(got, want) {
		t.Errorf("got  %v\nwant %v", got, want)
	}
}

func TestAttributesAreText(t *testing.T) {
	t.Parallel()
	_, err := StartMessage(run.Start{ID: "r", Type: "t", Attributes: map[string]any{"customer": "a\xff"}})
	if event.CodeOf(err) != event.CodeInvalid {
		t.Errorf("got %v, want invalid", err)
	}
}
