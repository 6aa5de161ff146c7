package core_test

import (
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"encoding/gob"
	"errors"
	"flag"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
)

// Of longer logs the golden file has the beginning, and of those that are many bytes when
// compressed nothing: it must stay small.
const (
	maxGoldenEntries = 2000
	maxGoldenBytes   = 3 << 10
)

// onlyLogs matches the logs that are kept at any size, because no small log has their operations.
var onlyLogs = regexp.MustCompile(`^server |^openruns |^connector |^workflows |ABulkRepairOutlives|RetentionCountsTheFailures|FindingsOutlastALeader`)

var recordFrom = flag.String("golden.from", "", "write testdata/entries-new.gz from the logs in this folder")

// TestRecordEntries makes a golden file of logs, each of which a core was fed: 'e' or 'c'
// (entry, configuration), uvarint index, term and length, bytes.
func TestRecordEntries(t *testing.T) {
	if *recordFrom == "" {
		t.Skip("nothing to check: testdata/record/entries runs this recorder")
	}
	files, err := filepath.Glob(filepath.Join(*recordFrom, "*"))
	if err != nil {
		t.Fatal(err)
	}
	logs := map[string]string{string(restLog(t)): "rest"}
	for _, file := range files {
		raw, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		logs[string(raw)] = logName(file)
	}
	var cores, large []goldenCore
	for raw, name := range logs {
		g := goldenCore{Name: name}
		if err := g.record(t, []byte(raw)); err != nil {
			t.Logf("%s ends at entry %d: %v", g.Name, len(g.Entries)+1, err)
		}
		switch {
		case len(g.Entries) <= 1:
		case onlyLogs.MatchString(name) || len(packGolden(t, []goldenCore{g})) < maxGoldenBytes:
			cores = append(cores, g)
		default:
			large = append(large, g)
		}
	}
	cores = completeOptions(t, cores, large)
	slices.SortFunc(cores, func(a, b goldenCore) int { return strings.Compare(a.Name, b.Name) })
	if err := os.WriteFile("testdata/entries-new.gz", packGolden(t, cores), 0o644); err != nil {
		t.Fatal(err)
	}
	reportOperations(t, cores)
}

// logName turns router.test-TestSeekBeginsAnew123-001 into the names of package and test.
func logName(file string) string {
	name := strings.Replace(filepath.Base(file), ".test-", " ", 1)
	return regexp.MustCompile(`\d*(-\d*)?$`).ReplaceAllString(name, "")
}

// restLog has the operations that no test of a single core uses.
func restLog(t *testing.T) (log []byte) {
	commits := [][]byte{core.LeadCommit("n1", epoch, 0), core.FeatureCommit(core.FeatureLevel, 0)}
	for _, o := range []*edriv1.Op{
		{Op: &edriv1.Op_UpdateBucket{UpdateBucket: &edriv1.UpdateBucket{Name: "none"}}},
		{Op: &edriv1.Op_DeleteBucket{DeleteBucket: &edriv1.DeleteBucket{Name: "none"}}},
	} {
		b, err := proto.Marshal(&edriv1.Commit{Ops: []*edriv1.Op{o}})
		if err != nil {
			t.Fatal(err)
		}
		commits = append(commits, core.SealCommit(nil, b, core.CommitInfo{}, 0))
	}
	for i, c := range commits {
		e := core.EncodeEntry(core.EntryHeader{Feature: 1, Epoch: epoch, Now: 1, Stamp: 1}, [][]byte{c})
		log = append(log, 'e', byte(i+1), 1)
		log = append(binary.AppendUvarint(log, uint64(len(e))), e...)
	}
	return log
}

// record applies a log to a core with the machines of a node, and keeps the results.
// Tests may have other machines: then the log ends where an entry needs one.
func (g *goldenCore) record(t *testing.T, raw []byte) (err error) {
	state := openGolden(t)
	for len(raw) > 0 && len(g.Entries) < maxGoldenEntries && err == nil {
		e := goldenEntry{Configuration: raw[0] == 'c'}
		raw = raw[1:]
		var size uint64
		for _, v := range []*uint64{&e.Index, &e.Term, &size} {
			n := 0
			*v, n = binary.Uvarint(raw)
			raw = raw[n:]
		}
		e.Data, raw = raw[:size], raw[size:]
		if err = e.apply(state); err == nil {
			g.Entries = append(g.Entries, e)
		}
	}
	g.Rows = rowsSum(t, state)
	return err
}

func packGolden(t *testing.T, cores []goldenCore) []byte {
	t.Helper()
	var b bytes.Buffer
	z, err := gzip.NewWriterLevel(&b, gzip.BestCompression)
	if err := errors.Join(err, gob.NewEncoder(z).Encode(cores), z.Close()); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

// reportOperations prints how often each operation held and failed. Each that a client may
// send must be there.
func reportOperations(t *testing.T, cores []goldenCore) {
	held, failed := map[protowire.Number]int{}, map[protowire.Number]int{}
	for _, g := range cores {
		for _, e := range g.Entries {
			if e.Configuration {
				continue
			}
			decoded, err := core.DecodeEntry(e.Data)
			if err != nil {
				t.Fatal(err)
			}
			for i, sealed := range decoded.Commits() {
				countOperations(t, sealed, e.Results[i], held, failed)
			}
		}
	}
	numbers := slices.Sorted(maps.Keys(held))
	for _, n := range numbers {
		t.Logf("operation %d held %d times and failed %d times", n, held[n], failed[n])
	}
	fields := (&edriv1.Op{}).ProtoReflect().Descriptor().Fields()
	for i := range fields.Len() {
		if f := fields.Get(i); !slices.Contains(numbers, f.Number()) {
			t.Errorf("no entry has operation %d, %s", f.Number(), f.Name())
		}
	}
}

func countOperations(t *testing.T, sealed, result []byte, held, failed map[protowire.Number]int) {
	t.Helper()
	var c edriv1.Commit
	var r edriv1.CommitResult
	if err := errors.Join(proto.Unmarshal(sealed, &c), proto.Unmarshal(result, &r)); err != nil {
		t.Fatal(err)
	}
	violated := map[int]bool{}
	for _, v := range r.Error.GetViolations() {
		violated[int(v.Op)] = true
	}
	for i, o := range c.Ops {
		b, err := proto.Marshal(o)
		if err != nil {
			t.Fatal(err)
		}
		number, _, _ := protowire.ConsumeTag(b)
		if violated[i] || r.Error != nil && len(c.Ops) == 1 || i < len(r.Results) && r.Results[i].GetError() != nil {
			failed[number]++
		} else {
			held[number]++
		}
	}
}
