package raftlog

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"go.etcd.io/bbolt"

	"github.com/edri-io/edri/internal/fault"
	"github.com/edri-io/edri/store"
)

const (
	stableName    = "stable.db"
	stableVersion = 1

	// stableFirstTx is the id of the bbolt transaction that writes the first row. Creating the file uses the ids 0 and
	// 1, and raft-boltdb creates its buckets in transaction 2.
	stableFirstTx = 3

	stableBucket = "conf" // the bucket in which raft-boltdb's Set stores values

	// Raft stores a vote with two calls. The first call stores the term under this key, and the second call stores the
	// candidate. Raft acts on the vote only after both calls.
	voteTermKey = "LastVoteTerm"
)

var (
	stableKey = []byte("edri")

	stableBoltOptions = &bbolt.Options{Timeout: time.Second}
)

/*
Stable is raft's stable store (current term, last vote) on raft-boltdb.

All keys are kept in one row, which each Set rewrites completely. Raft stores a vote with two calls: first the term,
then the candidate. Stable keeps the term in memory until the second call. That saves two syncs, and a crash cannot
leave half a vote. The stored layout is:

	version u8, transaction u64, count u32, (key length u32, key, value length u32, value) × count, CRC32C u32

The row is valid only if it names the file's last transaction, and both meta pages must be valid. Without these
checks, corruption could bring back an old vote: bbolt uses the older meta page if the newer is damaged, and a pointer
with a flipped bit may lead to an intact old page. (The 64 bytes of a meta page lie in one sector, so a crash cannot
tear them.)

Open copies the row into a new file that replaces the old file. So bbolt never uses an old list of free pages, which
could be damaged.
*/
type Stable struct {
	path  string
	seam  fault.Seam
	ended func() bool // whether the log has failed; see Log.ended
	fatal func(error) error

	mu     sync.Mutex
	failed bool                  // a write to this store has failed
	db     *raftboltdb.BoltStore // nil after Close
	tx     uint64                // id of the last bbolt transaction
	values map[string][]byte
}

var _ raft.StableStore = (*Stable)(nil)

// openStable opens the store for Raft's term and vote in dir. The store must already exist, unless the log is new
// (fresh).
func openStable(dir string, fresh bool, seam fault.Seam, ended func() bool, fatal func(error) error) (*Stable, error) {
	s := &Stable{path: filepath.Join(dir, stableName), seam: seam, ended: ended, fatal: fatal, values: map[string][]byte{}}
	_, err := os.Stat(s.path)
	switch {
	case err == nil:
		if s.values, err = readStable(s.path); err != nil {
			return nil, err
		}
		if fresh && len(s.values) > 0 {
			return nil, votesWithoutLog(dir)
		}
	case !errors.Is(err, os.ErrNotExist):
		return nil, fmt.Errorf("stat stable store: %w", err)
	case !fresh:
		return nil, corruptf(s.path, 0, "stable store is missing, though the log is there")
	}
	if err := s.create(); err != nil {
		return nil, err
	}
	return s, nil
}

func votesWithoutLog(dir string) error {
	return corruptf(filepath.Join(dir, metaName), 0, "meta file is missing, though a term was voted in")
}

// create writes s.values to a temporary file, and renames it to s.path once it is durable.
func (s *Stable) create() error {
	tmp := store.TempPath(s.path)
	if err := os.RemoveAll(tmp); err != nil {
		return fmt.Errorf("remove unfinished stable store: %w", err)
	}
	db, err := raftboltdb.New(raftboltdb.Options{Path: tmp, BoltOptions: stableBoltOptions})
	if err != nil {
		return fmt.Errorf("create stable store: %w", err)
	}
	s.db, s.tx = db, stableFirstTx-1
	err = s.write(s.values)
	if err == nil {
		err = store.Rename(s.seam, tmp, s.path)
	}
	if err != nil {
		_ = db.Close()
		return fmt.Errorf("create stable store: %w", err)
	}
	return nil
}

// write stores all values under one bbolt key. The caller holds mu, unless s is not shared yet.
func (s *Stable) write(values map[string][]byte) error {
	row := encodeStable(s.tx+1, values)
	err := s.seam.Do(fault.OpCommit, s.path, func() error { return s.db.Set(stableKey, row) })
	if err != nil {
		return fmt.Errorf("%w: %w", store.ErrIO, err) // bbolt does not wrap every system error
	}
	s.tx++
	return nil
}

// Set implements raft.StableStore.
func (s *Stable) Set(key, value []byte) error {
	// If the log has failed, block here while the process exits. An error would make Raft panic, and the process would
	// exit with the wrong code.
	_ = s.ended()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.db == nil || s.failed {
		return ErrClosed
	}
	next := make(map[string][]byte, len(s.values)+1)
	maps.Copy(next, s.values)
	next[string(key)] = bytes.Clone(value)
	if string(key) != voteTermKey {
		if err := s.write(next); err != nil {
			s.failed = true
			return s.fatal(fmt.Errorf("write stable store: %w", err))
		}
	}
	s.values = next
	return nil
}

// Get implements raft.StableStore. It returns nil if the key was never set.
func (s *Stable) Get(key []byte) ([]byte, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.db == nil {
		return nil, ErrClosed
	}
	return bytes.Clone(s.values[string(key)]), nil
}

// SetUint64 implements raft.StableStore.
func (s *Stable) SetUint64(key []byte, value uint64) error {
	return s.Set(key, binary.BigEndian.AppendUint64(nil, value))
}

// GetUint64 implements raft.StableStore. It returns 0 if the key was never set.
func (s *Stable) GetUint64(key []byte) (uint64, error) {
	value, err := s.Get(key)
	if err != nil || len(value) == 0 {
		return 0, err
	}
	if len(value) != 8 {
		return 0, fmt.Errorf("read stable store: %q is no number", key)
	}
	return binary.BigEndian.Uint64(value), nil
}

// close releases the file.
func (s *Stable) close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.db == nil {
		return nil
	}
	err := s.db.Close()
	s.db = nil
	if err != nil {
		return fmt.Errorf("close stable store: %w", err)
	}
	return nil
}

// readStable reads the stored values from the file at path. It does not use bbolt, which may panic or read out of
// bounds if pages are damaged.
func readStable(path string) (map[string][]byte, error) {
	var row []byte
	err := store.CheckBoltRows(context.Background(), path, func(bucket string, key, value []byte) error {
		if bucket == stableBucket && bytes.Equal(key, stableKey) {
			row = bytes.Clone(value)
		}
		return nil
	})
	if errors.Is(err, store.ErrCorrupt) {
		return nil, corruptf(path, 0, "stable store: %v", err)
	}
	if err != nil {
		return nil, fmt.Errorf("read stable store: %w", err)
	}
	values, rowTx, err := decodeStable(row)
	if err != nil {
		return nil, corruptf(path, 0, "stable store: %v", err)
	}
	tx, err := newestBoltTx(path)
	if err != nil {
		return nil, fmt.Errorf("read stable store: %w", err)
	}
	if rowTx != tx {
		return nil, corruptf(path, 0, "stable store: row of transaction %d in a file of transaction %d", rowTx, tx)
	}
	return values, nil
}

// newestBoltTx returns the id of the last transaction in a bbolt file. The caller has checked the file's two meta
// pages, which have this layout:
//
//	page header 16 bytes; magic, version, page size, flags u32; root page, its
//	sequence, freelist, high water, transaction u64; checksum u64
func newestBoltTx(path string) (newest uint64, err error) {
	f, err := os.Open(path)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	pageSize, err := readAll(f, 16+8, 4)
	if err != nil {
		return 0, err
	}
	for page := range int64(2) {
		tx, err := readAll(f, page*int64(binary.NativeEndian.Uint32(pageSize))+16+48, 8)
		if err != nil {
			return 0, err
		}
		newest = max(newest, binary.NativeEndian.Uint64(tx))
	}
	return newest, nil
}

func encodeStable(tx uint64, values map[string][]byte) []byte {
	b := []byte{stableVersion}
	b = binary.LittleEndian.AppendUint64(b, tx)
	b = binary.LittleEndian.AppendUint32(b, uint32(len(values)))
	keys := slices.Sorted(maps.Keys(values))
	for _, k := range keys {
		b = binary.LittleEndian.AppendUint32(b, uint32(len(k)))
		b = append(b, k...)
		b = binary.LittleEndian.AppendUint32(b, uint32(len(values[k])))
		b = append(b, values[k]...)
	}
	return binary.LittleEndian.AppendUint32(b, crc32.Checksum(b, castagnoli))
}

var errStableRow = errors.New("row is damaged")

func decodeStable(b []byte) (values map[string][]byte, tx uint64, err error) {
	const head, trailer = 13, 4
	if len(b) < head+trailer {
		return nil, 0, errStableRow
	}
	body := b[:len(b)-trailer]
	if crc32.Checksum(body, castagnoli) != binary.LittleEndian.Uint32(b[len(body):]) {
		return nil, 0, errStableRow
	}
	if body[0] != stableVersion {
		return nil, 0, fmt.Errorf("row has version %d, this program knows %d", body[0], stableVersion)
	}
	tx = binary.LittleEndian.Uint64(body[1:])
	count := binary.LittleEndian.Uint32(body[9:])
	rest := body[head:]
	next := func() (field []byte, ok bool) {
		if len(rest) < 4 {
			return nil, false
		}
		n := uint64(binary.LittleEndian.Uint32(rest))
		if n > uint64(len(rest)-4) {
			return nil, false
		}
		field, rest = rest[4:4+n], rest[4+n:]
		return field, true
	}
	values = map[string][]byte{}
	for range count {
		k, ok := next()
		v, ok2 := next()
		if !ok || !ok2 {
			return nil, 0, errStableRow
		}
		values[string(k)] = bytes.Clone(v)
	}
	if len(rest) > 0 || len(values) != int(count) {
		return nil, 0, errStableRow
	}
	return values, tx, nil
}
