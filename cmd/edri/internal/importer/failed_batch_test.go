package importer

import (
	"context"
	"strings"
	"testing"

	"github.com/edri-io/edri/event"
)

func TestABriefRefusalOfAllWritesLosesNoLine(t *testing.T) {
	for _, code := range []event.Code{event.CodeNoSpace, event.CodeOverloaded, event.CodeNotLeader, event.CodeUnauthenticated} {
		t.Run(string(code), func(t *testing.T) {
			text, _ := manyLines(20)
			c := newFakeCluster(t, text)
			opened := 0
			sd := &sender{
				in: newLineReader(strings.NewReader(text)), history: &history{cluster: c}, meter: &meter{},
				report: func(r reject) { t.Errorf("line %d counts as bad: %v", r.line, r.why) },
				open: func(ctx context.Context) (producer, error) {
					opened++
					if opened <= 3 {
						return &fakeProducer{cluster: c, next: 1, broken: event.Errorf(code, "refused")}, nil
					}
					return c.open(ctx)
				},
			}
			if err := sd.run(t.Context()); (err != nil) != (code == event.CodeNoSpace) {
				t.Errorf("the first import ends with %v", err)
			}
			if again := c.run(t, strings.NewReader(text), false); again.err != nil {
				t.Fatal(again.err)
			}
			c.check(t)
		})
	}
}
