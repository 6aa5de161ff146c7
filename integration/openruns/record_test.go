package openruns

import (
	"bytes"
	"compress/gzip"
	"errors"
	"flag"
	"io"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/server/virtual"
	"github.com/edri-io/edri/workflows"
)

var (
	recordTo    = flag.String("record.to", "", "write the recording into files whose paths begin with this")
	historiesTo = flag.String("record.histories", "", "write the histories of the open runs into this folder")
	recordRules = flag.Int("record.rules", 7, "the replay rules of the recorded runs")
)

// TestRecord plays the first half of each story with the program whose command follows the flags.
func TestRecord(t *testing.T) {
	if *recordTo == "" {
		t.Skip("nothing to check: sdk/conformance/record runs this recorder")
	}
	s := newSite(t)
	s.startNode(new(virtual.Clock))
	s.clock.BeginRunsWith(uint32(*recordRules))
	s.startProgram(Program{Command: flag.Args()})
	told := storiesWith(*recordRules)
	for _, story := range told {
		if story.aged {
			s.begin(story)
		}
	}
	s.check(s.clock.Pass(s.ctx, 10*time.Minute))
	for _, story := range told {
		if !story.aged {
			s.begin(story)
		}
		s.perform(story.id, story.before)
	}
	s.check(errors.Join(os.MkdirAll(*historiesTo, 0o755), os.MkdirAll(filepath.Dir(*recordTo), 0o755)))
	for _, story := range told {
		s.checkRules(story.id, *recordRules)
		if r := s.run(story.id); r.Status != workflows.Running && !story.ended {
			t.Errorf("%s is %s, want an open run", story.id, r.Status)
		} else if r.Status == workflows.Running && !slices.Contains(story.diverges, *recordRules) {
			s.saveHistory(r)
		}
	}
	s.saveBackup()
	s.check(os.WriteFile(*recordTo+traceSuffix, s.readFile(s.trace), 0o644))
}

func (s *site) begin(story story) {
	_, _, err := s.client.StartRun(s.ctx, workflows.Start{ID: story.id, Type: story.workflow, Input: []byte(story.input)})
	s.check(err)
	s.check(s.clock.Pass(s.ctx, 0))
}

func (s *site) saveHistory(r client.Run) {
	var lines []byte
	for e, err := range s.client.History(s.ctx, r.ID, r.History) {
		s.check(err)
		lines = append(e.AppendJSON(lines), '\n')
	}
	s.check(os.WriteFile(filepath.Join(*historiesTo, r.ID+".jsonl"), lines, 0o644))
}

// saveBackup puts the node's time into the header of the compressed file.
func (s *site) saveBackup() {
	var backup, packed bytes.Buffer
	s.check(s.client.Backup(s.ctx, client.BackupOptions{}, func() (io.Writer, error) {
		backup.Reset()
		return &backup, nil
	}))
	z, err := gzip.NewWriterLevel(&packed, gzip.BestCompression)
	s.check(err)
	z.ModTime = s.clock.Now().Add(time.Second) // the header has whole seconds
	_, err = z.Write(backup.Bytes())
	s.check(errors.Join(err, z.Close()))
	s.check(os.WriteFile(*recordTo+backupSuffix, packed.Bytes(), 0o644))
}
