package engine

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"pgregory.net/rapid"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/machinetest"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/waits"
)

// Whatever is appended while leaders look, and however late and often they propose their
// findings: each wait has the first event of its type behind its position.
func TestWaitsHaveTheFirstEventBehindTheirPosition(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	dir := t.TempDir()
	plays := 0
	rapid.Check(t, func(rt *rapid.T) {
		plays++
		own := filepath.Join(dir, fmt.Sprint(plays))
		if err := os.Mkdir(own, 0o700); err != nil {
			rt.Fatalf("make folder: %v", err)
		}
		p := openPlant(rt, own, func() int64 { return start2026 })
		defer p.Core.Close()
		p.Apply(core.FeatureCommit(2, 0))
		p.define("order", 1)
		p.begin(&edriv1.StartRun{Id: "o", Type: "order"})
		d := p.engine.lead(p)
		var stale []waits.Finding // that some leader found, and may say again
		news, want, last := map[string][]uint64{}, map[uint64]func() uint64{}, uint64(0)
		look := func() {
			found, _, err := d.look(nil)
			if err != nil {
				rt.Fatalf("look: %v", err)
			}
			stale = append(stale, found...)
		}
		step := func() {
			typ := rapid.SampledFrom([]string{"a", "b"}).Draw(rt, "type")
			switch rapid.IntRange(0, 5).Draw(rt, "step") {
			case 0, 1:
				r := p.Must(appendEvent("s", cloudEvent(fmt.Sprint("n", last), typ, "", "")))
				last = r.GetAppended().GetPosition()
				news[typ] = append(news[typ], last)
			case 2:
				seq, after := uint64(len(want)+1), rapid.Uint64Range(1, last+3).Draw(rt, "after")
				want[seq] = func() uint64 {
					for _, position := range news[typ] {
						if position > after {
							return position
						}
					}
					return 0
				}
				r := awaitRecord(seq, typ, "", "")
				r.GetAwaitEvent().After = after
				p.mustStep("o", r)
			case 3:
				look()
			case 4, 5:
				if len(stale) > 0 {
					o := rapid.SampledFrom(stale).Draw(rt, "found")
					p.Apply(machinetest.LeaderCommit(ops.Looked, o.Encode()))
				}
			}
		}
		for range rapid.IntRange(1, 40).Draw(rt, "steps") {
			step()
		}
		for p.count(rows.KindLook) > 0 {
			look()
			for _, o := range stale {
				p.Apply(machinetest.LeaderCommit(ops.Looked, o.Encode()))
			}
		}
		got := map[uint64]uint64{}
		v := p.View()
		entries, err := rows.EntriesOf(v, p.run("o").Number, 1)
		v.Close()
		if err != nil {
			rt.Fatalf("entries: %v", err)
		}
		for _, e := range entries {
			var r run.EventReceived
			if err := json.Unmarshal(e.Data, &r); err != nil || got[r.Seq] != 0 {
				rt.Fatalf("entry %s: %v, or twice", e.Data, err)
			}
			got[r.Seq] = uint64(r.Position)
		}
		for seq, first := range want {
			if got[seq] != first() {
				rt.Errorf("wait %d has the event at %d, want %d", seq, got[seq], first())
			}
		}
		p.check1(rt)
	})
}
