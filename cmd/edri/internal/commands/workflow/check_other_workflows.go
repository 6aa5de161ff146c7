package workflow

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/edri-io/edri/internal/base/checking"
	"github.com/edri-io/edri/internal/base/plural"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/server/explain"
	"github.com/edri-io/edri/workflows"
)

// otherWorkflows finds the histories of workflows that the checked program lacks entirely, such as those of another
// service. A program that has a workflow, but lacks a run's version, always fails the check.
type otherWorkflows struct {
	served []string        // the workflows that the program has
	names  map[string]bool // the other workflows that were found
	runs   uint64          // the number of their histories
}

// newOtherWorkflows reads which workflows the program has, after it has replayed the histories in a folder.
func newOtherWorkflows(dir string) (*otherWorkflows, error) {
	served, err := checking.Served(dir)
	return &otherWorkflows{served: served, names: map[string]bool{}}, err
}

// note reports whether the history in a file belongs to another workflow, and counts it if so.
func (o *otherWorkflows) note(path string) (bool, error) {
	f, err := os.Open(path)
	if err != nil {
		return false, err
	}
	defer f.Close()
	history, err := workflows.ReadHistory(f)
	if err != nil {
		return false, err
	}
	var began run.Started
	if len(history) == 0 || json.Unmarshal(history[0].Data, &began) != nil || slices.Contains(o.served, began.Type) {
		return false, nil
	}
	o.names[began.Type] = true
	o.runs++
	return true, nil
}

// String counts the runs, and names their workflows.
func (o *otherWorkflows) String() string {
	names := strings.Join(slices.Sorted(maps.Keys(o.names)), ", ")
	return fmt.Sprintf("%s of workflows that the program lacks (%s)", plural.Count(o.runs, "run"), explain.Printable(names))
}
