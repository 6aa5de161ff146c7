package client

import (
	"context"
	"iter"
	"sync"
)

const (
	defaultBatchConcurrency = 16
	maxBatchConcurrency     = 256
)

// BatchOptions are the options of Client.Batch, which applies a function to many runs.
type BatchOptions struct {
	// Concurrency is how many runs are changed at a time, up to 256. The default is 16.
	Concurrency int
	// Page is the number of runs in one BatchPage, at most 1,000. The default is 100.
	Page int
	// Cursor is where an earlier batch with the same filter ended.
	Cursor string
}

// BatchPage has the results of one page of runs.
type BatchPage struct {
	Results []BatchResult // in the order of the list
	// Cursor continues with the next runs; empty means that all are done.
	Cursor string
}

// BatchResult is the result for one run.
type BatchResult struct {
	Run Run // the run as it was listed, before the change
	Err error
}

// Batch calls the callback for each run that matches a filter, from several goroutines. The RunID includes the number,
// so it never refers to a later run with the same ID. The callback may change a run so that it no longer matches the
// filter.
//
// After an interruption, start again from the beginning or from a cursor. The callback must then be safe to repeat
// for a run. The sequence ends after the first error in listing the runs. If ctx ends, the results of the remaining
// runs have its error. After a restore, the error is epoch_changed.
func (c *Client) Batch(ctx context.Context, filter string, o BatchOptions, do func(context.Context, RunID) error) iter.Seq2[BatchPage, error] {
	workers := o.Concurrency
	if workers <= 0 {
		workers = defaultBatchConcurrency
	}
	workers = min(workers, maxBatchConcurrency)
	return func(yield func(BatchPage, error) bool) {
		list := ListOptions{Page: o.Page, Cursor: o.Cursor, Consistency: Linearizable}
		for page, err := range c.RunPages(ctx, filter, list) {
			if err != nil {
				yield(BatchPage{}, err)
				return
			}
			stayed := c.cluster.Epochs.Stay("earlier changes may be lost; begin again without a cursor")
			if !yield(BatchPage{doAll(ctx, page.Runs, workers, do), page.Cursor}, nil) {
				return
			}
			if err := stayed(); err != nil {
				yield(BatchPage{}, err)
				return
			}
		}
	}
}

// doAll calls the callback for each run, from at most the given number of goroutines.
func doAll(ctx context.Context, runs []Run, workers int, do func(context.Context, RunID) error) []BatchResult {
	results := make([]BatchResult, len(runs))
	next := make(chan int)
	var wg sync.WaitGroup
	for range min(workers, len(runs)) {
		wg.Go(func() {
			for i := range next {
				results[i] = BatchResult{Run: runs[i], Err: ctx.Err()}
				if results[i].Err == nil {
					results[i].Err = do(ctx, runs[i].RunID)
				}
			}
		})
	}
	for i := range runs {
		next <- i
	}
	close(next)
	wg.Wait()
	return results
}
