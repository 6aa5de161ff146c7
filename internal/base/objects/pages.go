package objects

import (
	"context"
	"time"
)

const (
	// PageObjects is the size of a Pager's first page. A page of this size may take pageTimeout.
	PageObjects = 4000
	pageTimeout = time.Minute
	pageGrowth  = 4
)

// Pager lists the objects below Folder whose names sort behind After, page by page. It is for one goroutine.
//
// A file system returns names in no order, so each page of a directory reads all its names. Pages of one
// size would take quadratic time. So they grow, unless the store is a bucket.
type Pager struct {
	Store         Store
	Folder, After string

	limit int
	done  bool
}

// Next returns the next page, which is empty after the last. After an error, it may be called again.
func (p *Pager) Next(ctx context.Context) ([]Object, error) {
	if p.done {
		return nil, nil
	}
	p.limit = max(p.limit, PageObjects)
	ctx, cancel := context.WithTimeout(ctx, time.Duration(p.limit/PageObjects)*pageTimeout)
	defer cancel()
	page, err := p.Store.ListAfter(ctx, p.Folder, p.After, p.limit)
	if err != nil || len(page) == 0 {
		return nil, err
	}
	p.After = page[len(page)-1].Name
	p.done = len(page) < p.limit
	if _, isBucket := innermost(p.Store).(*bucket); !isBucket {
		p.limit *= pageGrowth
	}
	return page, nil
}
