package openruns

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/backups"
	"github.com/edri-io/edri/server/virtual"
	"github.com/edri-io/edri/workflows"
)

// recordings lists the rules with which each release is recorded, in each language.
var recordings = []struct {
	release string
	rules   int
}{
	{"20d0eb45", 5},
	{"20d0eb45", 7},
}

// Continue lets today's program of a language finish the recorded runs of that language. dir is this package's folder.
func Continue(t *testing.T, dir, language string, p Program) {
	for _, r := range recordings {
		name := fmt.Sprintf("%s/%s-rules%d", r.release, language, r.rules)
		t.Run(name, func(t *testing.T) {
			s, files := newSite(t), filepath.Join(dir, "testdata", name)
			s.restore(files + backupSuffix)
			s.replaceWorker(p)
			s.finish(language, r.rules)
			s.checkEffectIDs(files + traceSuffix)
		})
	}
}

// restore starts the node from a backup, with a clock that begins at the backup's time.
func (s *site) restore(file string) {
	z, err := gzip.NewReader(bytes.NewReader(s.readFile(file)))
	s.check(err)
	backup, err := io.ReadAll(z)
	s.check(err)
	path := filepath.Join(s.t.TempDir(), "backup.edri")
	s.check(os.WriteFile(path, backup, 0o600))
	_, err = backups.Restore(s.ctx, backups.RestoreOptions{Path: path, DataDir: s.dir, NodeID: nodeID, RaftAdvertise: s.raft})
	s.check(err)
	s.startNode(virtual.At(z.ModTime))
}

// replaceWorker starts today's program, and gives it the runs of the release's worker at once. No timer fires
// meanwhile, however slowly the program starts.
func (s *site) replaceWorker(p Program) {
	resume := s.clock.Freeze()
	defer resume()
	giveUp := s.clock.KeepRuns()
	s.startProgram(p, "EDRI_CONFORM_DEPLOYED=1")
	giveUp(s.ctx)
}

// finish plays the second half of each story. All acts come first, because time passes for all runs at once.
func (s *site) finish(language string, rules int) {
	told := storiesWith(rules)
	for _, story := range told {
		s.checkRules(story.id, rules)
		s.perform(story.id, story.after)
	}
	for _, story := range told {
		err := s.clock.Finish(s.ctx, story.id)
		if event.CodeOf(err) != event.CodeCheckFailed { // the run is paused or waits, which its end shows
			s.check(err)
		}
		s.check(s.clock.Pass(s.ctx, 0))
		if got, want := s.endOf(story.id, story.racing(language, rules)), story.end(language, rules); got != want {
			s.t.Errorf("%s ends with\n\t%s\nwant\n\t%s\nerror: %v", story.id, got, want, err)
		}
	}
}

// endOf describes the latest run with an id, as story does. It leaves out each racing entry of the ledger once.
func (s *site) endOf(id string, racing []string) string {
	var ledger []string
	for e, err := range s.client.Read(s.ctx, client.Query{Stream: "ledger/" + id, Type: "conform.recorded"}) {
		s.check(err)
		ledger = append(ledger, string(e.Data))
	}
	for _, entry := range racing {
		if i := slices.Index(ledger, entry); i >= 0 {
			ledger = slices.Delete(ledger, i, i+1)
		}
	}
	r := s.run(id)
	end := string(r.Status)
	switch {
	case r.Paused:
		end = "paused"
	case r.Status == workflows.Completed:
		end += " " + cmp.Or(string(r.Result), "null")
	case r.Status == workflows.Failed:
		end += " " + r.Err.Type
	}
	return fmt.Sprintf("%s [%s]", end, strings.Join(ledger, ","))
}

// checkEffectIDs fails unless the steps that the release has left unfinished have kept their effect ids.
// Other services deduplicate by these ids.
func (s *site) checkEffectIDs(recordedTrace string) {
	before, after := string(s.readFile(recordedTrace)), string(s.readFile(s.trace))
	for _, id := range []string{"retried-step", "retried-today", "answered-same-step", "heartbeats"} {
		if got, want := firstEffectID(after, id), firstEffectID(before, id); got != want || want == "" {
			s.t.Errorf("the step of %s has the effect id %q, and had %q", id, got, want)
		}
	}
}

// firstEffectID returns the effect id of a run's first attempt in a trace.
func firstEffectID(trace, run string) string {
	for line := range strings.Lines(trace) {
		if strings.HasPrefix(line, run+"/") {
			return strings.Fields(line)[0]
		}
	}
	return ""
}
