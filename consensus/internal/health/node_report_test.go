package health

import (
	"reflect"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/internal/archiver"
	"github.com/edri-io/edri/consensus/internal/disk"
	"github.com/edri-io/edri/consensus/internal/peercall"
	"github.com/edri-io/edri/internal/format/wire"
)

func TestPulseSurvivesTheWire(t *testing.T) {
	t.Parallel()
	want := Pulse{ServerID: "n1.00ff", clock: 1 << 60, stalled: true, disk: disk.Space{Free: 7, Total: 8, Reserve: 9, Tight: true}, tailed: true, stopping: true,
		roundTrips: map[raft.ServerID]time.Duration{"n2.01": time.Second, "n3.02": 0},
		Archives:   true, Archive: archiver.Progress{Index: 3, Until: 4, Current: true, Base: "b", Stopped: true, Key: [4]byte{5}, Gap: true}}
	got, err := decodePulse(want.append(nil))
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("decoded %+v, %v; want %+v", got, err, want)
	}
	// Fields that a later version adds are ignored.
	longer := wire.AppendBytes(wire.AppendUint(want.append(nil), 200, 7), 201, []byte("later"))
	if got, err := decodePulse(longer); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("with unknown fields: decoded %+v, %v; want %+v", got, err, want)
	}
	for name, b := range map[string][]byte{
		"empty":           nil,
		"cut off":         want.append(nil)[:5],
		"another version": wire.AppendUint(nil, 1, 9),
		"nobody":          wire.AppendUint(nil, 1, pulseVersion),
	} {
		if p, err := decodePulse(b); err == nil {
			t.Errorf("%s: decoded as %+v", name, p)
		}
	}
}

func FuzzPulse(f *testing.F) {
	p := Pulse{ServerID: "n1.00ff", clock: 1 << 60, stalled: true, disk: disk.Space{Free: 7, Total: 8, Reserve: 9, Tight: true}}
	f.Add(p.append([]byte{peercall.ReplyOK}))
	f.Fuzz(func(t *testing.T, b []byte) {
		p, err := parsePulseReply(b)
		if err != nil {
			return
		}
		if again, err := decodePulse(p.append(nil)); err != nil || !reflect.DeepEqual(again, p) {
			t.Errorf("%+v became %+v, %v", p, again, err)
		}
	})
}

func TestReportsForgetWhoIsNoMember(t *testing.T) {
	t.Parallel()
	b, now := newReports(), time.Now()
	servers := []raft.Server{{ID: "a"}, {ID: "b"}, {ID: "c"}}
	if ask := b.keep(servers, "a", now); len(ask) != 2 {
		t.Fatalf("asks %v, want b and c", ask)
	}
	if ask := b.keep(servers, "a", now); len(ask) != 0 {
		t.Errorf("asks %v again, who owe an answer", ask)
	}
	b.take("b", nil)
	if ask := b.keep(servers[:2], "a", now); len(ask) != 1 || ask[0] != "b" {
		t.Errorf("asks %v, want b, who did not answer", ask)
	}
	b.take("c", func(*Report) { t.Error("heard one who was removed") })
	if all := b.All(); len(all) != 1 {
		t.Errorf("knows %v, want b alone", all)
	}
}
