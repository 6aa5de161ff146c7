package filerelay

import (
	"cmp"
	"sync"
	"time"
)

const (
	// LostFileAfter is how long a request's files may be without a holder before reads of them fail.
	LostFileAfter = time.Minute
	// LostFileWait is how long a read of a lost file still waits, in case a holder is just arriving.
	LostFileWait = time.Second
)

// Offers remembers when the files of each request were last offered. All delivery attempts of a lost upload
// therefore share one waiting period, instead of each blocking the handler until its timeout.
//
// It keeps at most 2*maxFileCalls keys. The waiting period of a forgotten key starts again. The zero value is ready.
type Offers struct {
	mu            sync.Mutex
	recent, older map[string]time.Time
}

// Record notes that a holder offers the files of a key.
func (o *Offers) Record(key string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.putLocked(key, time.Now())
}

// IsLost reports whether the files of a key have had no holder for LostFileAfter. For an unknown key, that period
// starts now.
func (o *Offers) IsLost(key string) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	last := cmp.Or(o.recent[key], o.older[key], time.Now())
	o.putLocked(key, last)
	return time.Since(last) >= LostFileAfter
}

func (o *Offers) putLocked(key string, at time.Time) {
	if o.recent == nil || len(o.recent) >= maxFileCalls {
		o.older = o.recent
		o.recent = map[string]time.Time{}
	}
	o.recent[key] = at
}
