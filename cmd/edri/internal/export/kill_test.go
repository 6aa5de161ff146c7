package export

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/internal/base/objects"
	"github.com/edri-io/edri/internal/base/slow"
)

// smallFiles ends a file after each large event, so its ranges differ from the default's.
var smallFiles = Config{FileBytes: 1, Query: client.Query{To: 2}}

// The call during which a run dies is lost at first, and arrives after the next run.
func TestEachEventIsInOneFileAfterAKillAtAnyPoint(t *testing.T) {
	slow.Test(t)
	l := setup(t)
	l.append("order/1", 1, batchBytes)
	l.append("order/1", 2, 1)
	for point := 1; ; point++ {
		l = l.empty()
		calls := 0
		var late func() error
		err := l.hooked(func(_ string, call func() error) error {
			calls++
			if calls < point {
				return call()
			}
			if calls == point {
				late = call
			}
			return errKilled
		}).export(smallFiles)
		if late == nil {
			if err != nil || len(l.files()) != 2 {
				t.Fatalf("without a kill: %v and %v, want 2 files", err, l.files())
			}
			return
		}
		if !errors.Is(err, errKilled) {
			t.Fatalf("call %d failed, and the export returned %v", point, err)
		}
		l.wantExport(Config{}, nil)
		l.want(1, 2, 3)
		check(late())
		l.wantExport(Config{Warn: func(warning string) { t.Error(warning) }}, nil)
		l.want(1, 2, 3)
	}
}

// The store overwrites without a condition, like the servers that ignore If-None-Match.
func TestASecondExportTakesOverAtAnyPoint(t *testing.T) {
	slow.Test(t)
	l := setup(t)
	l.append("order/1", 1, batchBytes)
	l.append("order/1", 2, 1)
	stopped := 0
	for point, calls := 1, 1; calls >= point-1; point++ {
		l = l.empty()
		calls = 0
		err := l.hooked(func(_ string, call func() error) error {
			calls++
			if calls == point {
				l.wantExport(Config{}, nil)
			}
			return call()
		}).export(smallFiles)
		if errors.Is(err, ErrTakenOver) {
			stopped++
		} else if err != nil {
			t.Fatalf("at call %d: %v", point, err)
		}
		if calls >= point {
			l.want(1, 2, 3)
		}
	}
	if stopped < 20 {
		t.Errorf("the first export stopped at %d points, want most", stopped)
	}
}

func TestAFollowerOutlastsAnOutageAndAMistakeButNotASecondExport(t *testing.T) {
	slow.Test(t)
	l := setup(t)
	l.append("order/1", 1, 1)
	uploads := 0
	cfg := Config{Every: 20 * time.Millisecond, Query: client.Query{HideOwn: true}}
	_, wait := l.hooked(func(name string, call func() error) error {
		if filepath.Ext(name) == ".parquet" && uploads < 2 {
			uploads++
			return objects.ErrUnavailable
		}
		return call()
	}).follow(cfg)
	l.awaitRows(1)
	l.wantExport(Config{Filter: "--type=other"}, ErrMismatch)
	l.append("order/1", 1, 1)
	l.awaitRows(2)
	l.wantExport(cfg, nil)
	if err := wait(); !errors.Is(err, ErrTakenOver) || len(l.exported()) != 2 {
		t.Errorf("the follower returned %v, with the positions %v", err, l.exported())
	}
}

func TestChangesToTheDestinationAreNoticed(t *testing.T) {
	slow.Test(t)
	l := setup(t)
	l.append("order/1", 2, batchBytes)
	l.wantExport(smallFiles, nil)

	l.write("_export/.edri-unfinished-X", "half")
	check(os.Remove(l.files()[0]))
	warned := false
	l.wantExport(Config{Warn: func(string) { warned = true }}, nil)
	left := must(l.Store.List(l.ctx, checkpointFolder))
	if !warned || len(left) != 1 {
		t.Fatalf("warned of a deleted file: %v; left %v, want one checkpoint", warned, left)
	}

	old := must(os.ReadFile(filepath.Join(l.dir, left[0].Name)))
	l.append("order/1", 1, 1)
	l.wantExport(Config{}, nil)
	check(l.Store.Delete(l.ctx, must(l.Store.List(l.ctx, checkpointFolder))[0].Name))
	l.wantExport(Config{}, ErrMismatch)
	l.write(left[0].Name, string(old))
	l.wantExport(Config{}, ErrMismatch)
	for _, damaged := range []string{"", "{", `{"version":2}`} {
		l.write(left[0].Name, damaged)
		if l.export(Config{}) == nil {
			t.Errorf("the export accepted the checkpoint %q", damaged)
		}
	}
	l.want(2, 3)
}
