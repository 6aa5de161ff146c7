package fault

import (
	"fmt"
	"os"
	"path/filepath"
	"sync"
)

// A disk writes a sector whole or not at all. But what it reads for that from memory is whole
// only by cache lines, since the next write may come meanwhile.
const (
	sectorBytes = 512
	lineBytes   = 64
)

// Power is a Seam for tests: the power of a machine, and what its disk has of some files.
// Until a file is synced, each of its sectors, or lines, may still be as it was after any write
// since the last sync.
type Power struct {
	pattern string // of the files' names, as for filepath.Match

	mu       sync.Mutex
	cut      bool
	versions map[string][][]byte // of a file; the first is durable
	syncing  map[string]int      // how many of them the sync in progress will make durable
}

// NewPower returns the power of a machine that runs.
func NewPower(pattern string) *Power {
	return &Power{pattern: pattern, versions: map[string][][]byte{}, syncing: map[string]int{}}
}

// Cut ends the power: from now on nothing reaches these files.
func (p *Power) Cut() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.cut = true
}

// Gone reports whether Cut was called.
func (p *Power) Gone() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.cut
}

// Seam is the seam to hand to the code under test.
func (p *Power) Seam(s Step) error {
	if ok, err := filepath.Match(p.pattern, filepath.Base(s.Path)); !ok {
		return err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.cut {
		return fmt.Errorf("%s without power: %w", s, ErrInjected)
	}
	versions := p.versions[s.Path]
	switch {
	case s.Op == OpRemove && s.After:
		delete(p.versions, s.Path)
	case s.Op == OpWrite && (s.After || len(versions) == 0):
		b, err := os.ReadFile(s.Path)
		p.versions[s.Path] = append(versions, b)
		return err
	case s.Op == OpSync && !s.After:
		p.syncing[s.Path] = len(versions)
	case s.Op == OpSync && p.syncing[s.Path] > 0:
		p.versions[s.Path] = versions[p.syncing[s.Path]-1:]
	}
	return nil
}

// Left returns the files that were written as they may be found after a loss of power. intn
// is a source of randomness, as rand.IntN.
func (p *Power) Left(intn func(int) int) map[string][]byte {
	p.mu.Lock()
	defer p.mu.Unlock()
	left := map[string][]byte{}
	whole := []int{sectorBytes, lineBytes}[intn(2)]
	for path, versions := range p.versions {
		b := make([]byte, len(versions[len(versions)-1]))
		for at := 0; at < len(b); at += whole {
			version := versions[intn(len(versions))]
			copy(b[at:min(at+whole, len(b))], version[min(at, len(version)):])
		}
		left[path] = b
	}
	return left
}
