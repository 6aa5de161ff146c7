package api

import (
	"cmp"
	"sync"
	"time"
)

const (
	// lostFileAfter is how long a request's files may be without a holder before reads of them fail.
	lostFileAfter = time.Minute
	// lostFileWait is how long a read of a lost file still waits, in case a holder is just arriving.
	lostFileWait = time.Second
)

// fileOffers remembers when the files of each request were last offered. All delivery attempts of a lost upload
// therefore share one waiting period, instead of each blocking the handler until its timeout.
//
// It keeps at most 2*maxFileCalls keys. The waiting period of a forgotten key starts again. The zero value is ready.
type fileOffers struct {
	mu            sync.Mutex
	recent, older map[string]time.Time
}

// record notes that a holder offers the files of a key.
func (o *fileOffers) record(key string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.putLocked(key, time.Now())
}

// isLost reports whether the files of a key have had no holder for lostFileAfter. For an unknown key, that period
// starts now.
func (o *fileOffers) isLost(key string) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	last := cmp.Or(o.recent[key], o.older[key], time.Now())
	o.putLocked(key, last)
	return time.Since(last) >= lostFileAfter
}

func (o *fileOffers) putLocked(key string, at time.Time) {
	if o.recent == nil || len(o.recent) >= maxFileCalls {
		o.older = o.recent
		o.recent = map[string]time.Time{}
	}
	o.recent[key] = at
}
