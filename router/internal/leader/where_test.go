package leader

import (
	"strings"
	"testing"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/router/internal/rows"
)

// wantWarning checks that the warnings of the subscription s have a text; empty: that there are none.
func (s deploy) wantWarning(text string) {
	s.Helper()
	s.run()
	v := s.View()
	defer v.Close()
	info, err := s.router.Describe(v, "s")
	got := strings.Join(info.WhereWarnings(func(event.Position) ([]byte, string, int64) { return nil, "", 0 }), "\n")
	if err != nil || !strings.Contains(got, text) || text == "" && got != "" {
		s.Errorf("got the warnings %q, %v; want %q", got, err, text)
	}
}

func TestAStoredWhereKeepsItsMeaningAndWarns(t *testing.T) {
	t.Parallel()
	const where = `time > "1960-01-01"`
	s := deploy{newStageAt(t, feature.Where)}
	s.subscribe("s", &edriv1.SubscriptionConfig{Where: where})
	s.Apply(core.FeatureCommit(feature.WhereConverts, 0))
	s.subscribe("new", &edriv1.SubscriptionConfig{Where: where})
	stored, made := s.join("s", "m", 9), s.join("new", "m", 9)
	s.append("paid")
	s.wantWarning("time could not be compared in 1 event")
	made.gets("1")

	s.start(&edriv1.SubscriptionConfig{Where: where, MaxDeliver: 3})
	s.append("paid")
	s.wantWarning("in 2 events")
	stored.gets("")

	s.start(&edriv1.SubscriptionConfig{Where: "(" + where + ")"})
	s.append("paid")
	s.wantWarning("")
	stored.gets("3")

	s.start(&edriv1.SubscriptionConfig{Where: where}) // a rollback
	s.append("paid")
	s.wantWarning("keeps its meaning")
	stored.gets("")

	s.Must(seekTo("s", atNow()))
	s.elect()
	s.append("paid")
	s.wantWarning("keeps its meaning")
}

func TestFindingsOutlastALeaderAndCountEachEventOnce(t *testing.T) {
	t.Parallel()
	s := deploy{newStage(t)}
	s.subscribe("s", &edriv1.SubscriptionConfig{Filter: of("paid").Filter, Where: `ext.partitionkey < "2020-01-01"`})
	s.wantWarning("")
	s.append("paid", "other/x")
	s.wantWarning("no event has ext.partitionkey (1 event searched)")
	s.append("paid/x1", "paid/y1")
	for _, wait := range []int{1, 10} { // before and after the cursor is written
		for range wait {
			s.wait(2 * saveEvery)
		}
		s.elect()
		s.wantWarning("in 2 events, such as at position 4")
	}
	s.Must(seekTo("s", atNow()))
	s.wantWarning("")
	if n := s.rows(rows.KindFindings); n != 0 {
		t.Errorf("%d rows of findings are left", n)
	}
}
