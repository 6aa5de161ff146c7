package warnings

import (
	"hash/maphash"
	"log/slog"
	"sync"
	"weak"
)

// maxLogged is how many of the latest warnings a onceSet remembers at least. An older one may repeat, but none is lost.
const maxLogged = 4096

// logged has the warnings that this process has logged with Reporter.Once.
var logged = onceSet{seed: maphash.MakeSeed()}

type onceSet struct {
	seed maphash.Seed

	mu          sync.Mutex
	keys, older map[onceKey]bool
}

// onceKey keeps neither a logger's connection nor a long topic in memory.
type onceKey struct {
	logger weak.Pointer[slog.Logger]
	code   string
	topic  uint64
}

// add reports whether the warning is new.
func (s *onceSet) add(logger *slog.Logger, code, topic string) bool {
	key := onceKey{weak.Make(logger), code, maphash.String(s.seed, topic)}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.keys[key] || s.older[key] {
		return false
	}
	if s.keys == nil || len(s.keys) == maxLogged {
		s.older = s.keys
		s.keys = map[onceKey]bool{}
	}
	s.keys[key] = true
	return true
}
