package datadir

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/fault"
	"github.com/edri-io/edri/store"
)

func writeState(t *testing.T, generation string) {
	t.Helper()
	if err := os.WriteFile(filepath.Join(generation, core.StateFile), []byte("state"), 0o600); err != nil {
		t.Fatal(err)
	}
}

func TestSwitchOfGenerationsIsOneStep(t *testing.T) {
	t.Parallel()
	for n, reached := 1, true; reached; n++ {
		g := Directory{Dir: t.TempDir()}
		old, err := g.Begin()
		if err != nil {
			t.Fatal(err)
		}
		writeState(t, old)
		next, err := g.Fresh()
		if err != nil {
			t.Fatal(err)
		}
		writeState(t, next)
		injector := fault.CrashAt(n)
		failed := Directory{g.Dir, injector.Seam()}.SwitchTo(next)
		reached = injector.Fired()
		if reached && failed == nil {
			t.Fatalf("crash at step %d was not reported", n)
		}
		got, err := g.Current()
		if err != nil || got != old && got != next {
			t.Fatalf("crash at step %d: in force is %q, %v", n, got, err)
		}
		if !reached && got != next {
			t.Errorf("without a crash: in force is %q, want %q", got, next)
		}
		if err := g.Clean(got); err != nil {
			t.Fatal(err)
		}
		all, err := filepath.Glob(filepath.Join(g.Dir, generationPrefix+"*"))
		if err != nil || len(all) != 1 || all[0] != got {
			t.Errorf("crash at step %d: left behind are %v, %v", n, all, err)
		}
	}
}

func TestDamagedCurrentIsNotAnEmptyDirectory(t *testing.T) {
	t.Parallel()
	for name, damage := range map[string]func(path string) error{
		"removed": os.Remove,
		"garbage": func(path string) error { return os.WriteFile(path, []byte("data-00000x\n"), 0o600) },
		"dangling": func(path string) error {
			return os.WriteFile(path, []byte("data-000007\n"), 0o600)
		},
	} {
		g := Directory{Dir: t.TempDir()}
		dir, err := g.Begin()
		if err != nil {
			t.Fatal(err)
		}
		writeState(t, dir)
		if err := damage(g.CurrentPath()); err != nil {
			t.Fatal(err)
		}
		if _, err := g.Current(); !errors.Is(err, store.ErrCorrupt) {
			t.Errorf("%s: got %v, want corruption", name, err)
		}
		if _, err := os.Stat(filepath.Join(dir, core.StateFile)); err != nil {
			t.Errorf("%s: the state is gone: %v", name, err)
		}
	}
}

func TestIdentityBelongsToOneDisk(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	first, err := LoadIdentity(nil, dir, "n.1")
	if err != nil {
		t.Fatal(err)
	}
	if again, err := LoadIdentity(nil, dir, "n.1"); err != nil || again != first {
		t.Errorf("second start: got %v, %v; want %v", again, err, first)
	}
	if got := NodeName(first.ServerID()); got != "n.1" {
		t.Errorf("name in %s: got %q", first.ServerID(), got)
	}
	if _, err := LoadIdentity(nil, dir, "n2"); err == nil {
		t.Error("another name was accepted")
	}
	if other, err := LoadIdentity(nil, t.TempDir(), "n.1"); err != nil || other.Random == first.Random {
		t.Errorf("another disk: got %v, %v; want another random part", other, err)
	}
	if err := os.WriteFile(filepath.Join(dir, IdentityFile), []byte("{"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := LoadIdentity(nil, dir, "n.1"); !errors.Is(err, store.ErrCorrupt) {
		t.Errorf("damaged: got %v, want corruption", err)
	}
}

func TestStagedSegmentsSurviveARestartAndWhatIsHalfFetchedDoesNot(t *testing.T) {
	t.Parallel()
	g := Directory{Dir: t.TempDir()}
	if err := g.makeStaging(); err != nil {
		t.Fatal(err)
	}
	whole, half := filepath.Join(g.StagedSegments(), "a.seg"), filepath.Join(g.StagedSegments(), "b.seg.tmp")
	export := filepath.Join(g.Staging(), "export-1")
	for _, path := range []string{whole, half, export} {
		if err := os.WriteFile(path, nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if err := g.Clean(g.Path(1)); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(whole); err != nil {
		t.Error(err)
	}
	for _, path := range []string{half, export} {
		if _, err := os.Stat(path); err == nil {
			t.Errorf("%s is still there", path)
		}
	}
}
