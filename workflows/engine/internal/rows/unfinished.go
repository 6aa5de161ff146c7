package rows

import (
	"slices"
	"strings"

	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/run/unfinished"
	"github.com/edri-io/edri/internal/format/wire"
)

// UnfinishedWork lists what a run would leave undone if it ended now, such as compensations. Only a run with
// MarkUnfinished has this row. The worker replaces the list in each commit, so that it is known even if the run ends
// without a worker. The stored layout is:
//
//	version | uvarint number of items | for each: texts kind, name, uvarint count
type UnfinishedWork []run.Unfinished

// Only returns the items of one kind.
func (list UnfinishedWork) Only(kind string) UnfinishedWork {
	return slices.DeleteFunc(slices.Clone(list), func(u run.Unfinished) bool { return u.Kind != kind })
}

// OnlyInterrupted reports whether all the work is interrupted calls. A cancel routinely leaves such calls.
func (list UnfinishedWork) OnlyInterrupted() bool {
	return len(list.Only(unfinished.CallInterrupted))+len(list.Only(unfinished.CallOpen)) == len(list)
}

// Summary describes the work without its counts.
func (list UnfinishedWork) Summary() string {
	texts := make([]string, len(list))
	for i, u := range list {
		u.Count = 1
		texts[i] = u.String()
	}
	return strings.Join(texts, "; ")
}

// ParseUnfinished decodes a run's unfinished work. The arguments are the results of reading the row with Get.
func ParseUnfinished(row []byte, err error) (list UnfinishedWork, _ error) {
	if row == nil || err != nil {
		return nil, err
	}
	b := wire.ReadRow(row)
	b.Version(Version)
	for range min(b.Uvarint(), uint64(len(row))) {
		list = append(list, run.Unfinished{Kind: string(b.Text()), Name: string(b.Text()), Count: b.Uvarint()})
	}
	return list, b.Done(ErrCorrupt, "unfinished work")
}
