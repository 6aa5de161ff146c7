package export

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/objects"
)

const (
	checkpointFolder   = "_export" // query engines skip names with a leading underscore
	checkpointVersion  = 1
	convertingVersion  = 2 // its where is not strict, so an older edri must not continue it
	maxCheckpointBytes = 16 << 20
	claimSuffix        = "-0000000000.json"
)

// checkpoint is the definition and the progress of an export. Its Version is 0 in a new destination.
type checkpoint struct {
	Version int       `json:"version"`
	Filter  string    `json:"filter"`
	Since   time.Time `json:"since,omitzero"` // as the first run has understood --since
	Rights  string    `json:"rights"`
	Lineage []byte    `json:"lineage"`
	Hold    string    `json:"hold,omitempty"` // the subscription's name

	// Begun is true once a read was answered. From then on, deleted events are a gap.
	Begun bool `json:"begun"`
	// Deleted is the end of the last deletion that the export has accepted.
	Deleted event.Position `json:"deleted,omitempty"`
	// Through is the position up to which all selected events are in files. Last is the last such event.
	Through event.Position `json:"through"`
	Last    event.Position `json:"last"`
	Files   int            `json:"files"`
	// Pending is the next file. It is decided, and may not exist yet.
	Pending File `json:"pending,omitzero"`
}

// checkpoints reads and writes the folder of checkpoints. Names sort by run, and then by step.
type checkpoints struct {
	store objects.Store
	run   string // the beginning of this run's names; empty before the claim
	step  int
}

// claim takes the destination from all earlier runs.
func (c *checkpoints) claim(ctx context.Context) error {
	list, err := c.list(ctx)
	if err != nil {
		return err
	}
	highest := 0
	for _, o := range list {
		highest = max(highest, runNumber(o.Name))
	}
	c.run = fmt.Sprintf("%s/%010d-%s", checkpointFolder, highest+1, rand.Text())
	return c.put(ctx, struct{}{})
}

// load returns the newest checkpoint.
func (c *checkpoints) load(ctx context.Context) (checkpoint, error) {
	missing := ""
	for {
		list, err := c.list(ctx)
		list = slices.DeleteFunc(list, func(o objects.Object) bool { return strings.HasSuffix(o.Name, claimSuffix) })
		if err != nil || len(list) == 0 {
			return checkpoint{}, err
		}
		newest := list[len(list)-1]
		saved, err := c.get(ctx, newest)
		if !errors.Is(err, fs.ErrNotExist) || newest.Name == missing {
			return saved, err
		}
		missing = newest.Name // a running export has replaced it
	}
}

func (c *checkpoints) get(ctx context.Context, o objects.Object) (saved checkpoint, _ error) {
	text, err := c.store.Get(ctx, o.Name, 0, min(max(o.Size, 1), maxCheckpointBytes))
	if err != nil {
		return saved, err
	}
	if json.Unmarshal(text, &saved) != nil || saved.Version != checkpointVersion && saved.Version != convertingVersion {
		return saved, fmt.Errorf("%s is damaged, or a newer edri has written it; upgrade, or export to an empty destination", o.Name)
	}
	return saved, nil
}

// save writes a checkpoint. If it returns nil, all later runs build on that checkpoint.
func (c *checkpoints) save(ctx context.Context, state checkpoint) error {
	c.step++
	if err := c.put(ctx, state); err != nil {
		return err
	}
	list, err := c.list(ctx)
	if err != nil {
		return err
	}
	if len(list) == 0 || list[len(list)-1].Name != c.name() {
		return fmt.Errorf("the destination does not list %s, which it has just stored; an export needs consistent lists", c.name())
	}
	for _, o := range list[:len(list)-1] {
		if err := c.store.Delete(ctx, o.Name); err != nil {
			return err
		}
	}
	return nil
}

// check returns an error unless this run still has the destination.
func (c *checkpoints) check(ctx context.Context) error {
	list, err := c.list(ctx)
	if err == nil && (len(list) == 0 || !strings.HasPrefix(list[len(list)-1].Name, c.run)) {
		return errors.New("the destination was emptied during the export; start the export again")
	}
	return err
}

// list returns the claims and checkpoints, or ErrTakenOver if one belongs to a later run.
func (c *checkpoints) list(ctx context.Context) ([]objects.Object, error) {
	list, err := c.store.List(ctx, checkpointFolder)
	if err != nil {
		return nil, err
	}
	list = slices.DeleteFunc(list, func(o objects.Object) bool { return runNumber(o.Name) == 0 })
	if c.run != "" && len(list) > 0 && list[len(list)-1].Name > c.name() {
		return nil, ErrTakenOver
	}
	return list, nil
}

func (c *checkpoints) name() string { return fmt.Sprintf("%s-%010d.json", c.run, c.step) }

func (c *checkpoints) put(ctx context.Context, content any) error {
	text, err := json.Marshal(content)
	if err != nil {
		return err
	}
	return c.store.Put(ctx, c.name(), bytes.NewReader(text), int64(len(text)))
}

// runNumber returns 0 for a foreign file.
func runNumber(name string) int {
	digits, _, _ := strings.Cut(strings.TrimPrefix(name, checkpointFolder+"/"), "-")
	if len(digits) != 10 || !strings.HasSuffix(name, ".json") {
		return 0
	}
	n, _ := strconv.Atoi(digits)
	return n
}
