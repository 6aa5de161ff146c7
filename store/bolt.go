package store

import (
	"errors"
	"fmt"
	"os"
	"runtime/debug"
	"syscall"
	"time"

	"go.etcd.io/bbolt"
	berrors "go.etcd.io/bbolt/errors"

	"github.com/edri-io/edri/internal/fault"
)

// boltLockWait is how long OpenBolt waits for another process that has the
// file open. It is short: the directory lock should have kept that one out.
const boltLockWait = time.Second

// CreateBolt creates the bbolt file at path, which must not exist, and has init fill
// it. The file appears under its name whole and synced, or not at all. It is closed
// again; open it with OpenBolt. It copies options; nil means bbolt's defaults with a
// hash map as freelist.
func CreateBolt(seam fault.Seam, path string, init func(*bbolt.Tx) error, options *bbolt.Options) error {
	if _, err := os.Lstat(path); !errors.Is(err, os.ErrNotExist) {
		if err == nil {
			err = os.ErrExist
		}
		return fmt.Errorf("create %s: %w", path, err)
	}
	err := DraftBolt(seam, path, func(db *bbolt.DB) error { return UpdateBolt(seam, db, init) }, options)
	if err != nil {
		return err
	}
	return Rename(seam, TempPath(path), path)
}

// DraftBolt creates a bbolt file beside path, under the name TempPath(path), which fill
// writes in as many transactions as it likes (UpdateBolt). Rename then puts it in its place.
// After an error it is gone. options are as for CreateBolt.
func DraftBolt(seam fault.Seam, path string, fill func(*bbolt.DB) error, options *bbolt.Options) error {
	temp := TempPath(path)
	if err := removeQuietly(seam, temp); err != nil {
		return ioError("remove", temp, err)
	}
	if err := writeBolt(seam, temp, fill, options); err != nil {
		return errors.Join(err, removeQuietly(seam, temp))
	}
	return nil
}

// writeBolt creates a bbolt file at path and has fill write it.
func writeBolt(seam fault.Seam, path string, fill func(*bbolt.DB) error, options *bbolt.Options) error {
	var db *bbolt.DB
	err := seam.Do(fault.OpCreate, path, func() (err error) {
		db, err = bbolt.Open(path, fileMode, boltOptions(options))
		return err
	})
	if err != nil {
		if db != nil {
			err = errors.Join(err, db.Close())
		}
		return ioError("create", path, err)
	}
	if err := fill(db); err != nil {
		return errors.Join(err, db.Close())
	}
	return ioError("close", path, db.Close())
}

// UpdateBolt runs fn in a transaction of a file that nobody else has open, and commits it,
// synced.
func UpdateBolt(seam fault.Seam, db *bbolt.DB, fn func(*bbolt.Tx) error) error {
	tx, err := db.Begin(true)
	if err != nil {
		return ioError("begin", db.Path(), err)
	}
	if err := fn(tx); err != nil {
		return errors.Join(fmt.Errorf("fill %s: %w", db.Path(), err), tx.Rollback())
	}
	return CommitBolt(seam, tx)
}

// OpenBolt opens the bbolt file at path, which must exist: bbolt itself would
// create it, or take an empty file for a new one, and so turn a lost file into
// an empty database. Before bbolt sees the file, its skeleton is checked as
// CheckBolt says, because bbolt panics, recurses without end or overwrites
// live pages where that is damaged.
func OpenBolt(seam fault.Seam, path string, options *bbolt.Options) (*bbolt.DB, error) {
	return openBolt(seam, path, options, true)
}

// ReopenBolt opens a file to read only that OpenBolt has checked in this process, and that nobody
// has written since. The check reads hundreds of pages at random.
func ReopenBolt(seam fault.Seam, path string) (*bbolt.DB, error) {
	return openBolt(seam, path, &bbolt.Options{ReadOnly: true}, false)
}

func openBolt(seam fault.Seam, path string, options *bbolt.Options, check bool) (db *bbolt.DB, err error) {
	if _, err := os.Stat(path); err != nil {
		return nil, fmt.Errorf("open %s: %w", path, err)
	}
	err = seam.Do(fault.OpOpen, path, func() (err error) {
		defer recoverCorrupt(&err, path, debug.SetPanicOnFault(true))
		if check {
			if err := checkLocked(path, options != nil && options.ReadOnly); err != nil {
				return err
			}
		}
		db, err = bbolt.Open(path, fileMode, boltOptions(options))
		return err
	})
	if err == nil {
		return db, nil
	}
	if db != nil {
		err = errors.Join(err, db.Close())
	}
	switch {
	case errors.Is(err, berrors.ErrTimeout), errors.Is(err, ErrLocked):
		return nil, fmt.Errorf("open %s: %w", path, ErrLocked)
	case errors.Is(err, ErrCorrupt):
		return nil, fmt.Errorf("open: %w", err)
	}
	return nil, ioError("open", path, err)
}

// checkLocked checks the skeleton of the file at path while nobody else has it
// open: half of another process's commit would look like damage.
func checkLocked(path string, readOnly bool) (err error) {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, unlockAndClose(f)) }()
	how := syscall.LOCK_EX
	if readOnly {
		how = syscall.LOCK_SH
	}
	if err := flockWithin(f, how, boltLockWait); err != nil {
		return err
	}
	return checkSkeleton(path, readOnly)
}

// BeginBolt begins a writable transaction, unless a meta page of the file is damaged. Call it
// within Guarded.
func BeginBolt(db *bbolt.DB) (*bbolt.Tx, error) {
	tx, err := db.Begin(true)
	if err != nil {
		return nil, ioError("begin", db.Path(), err)
	}
	pages := newMapped(tx)
	if err := pages.checkMetas(); err != nil {
		return nil, errors.Join(err, tx.Rollback())
	}
	return tx, nil
}

// CommitBolt commits a writable transaction, synced. After an error, that the
// changes are not in the file must not be assumed: bbolt writes the meta page
// before the last sync, so that a failed commit can be visible, now and after
// a restart. Do not use the database again.
func CommitBolt(seam fault.Seam, tx *bbolt.Tx) error {
	path := tx.DB().Path()
	if err := seam.Before(fault.OpCommit, path); err != nil {
		return errors.Join(ioError("commit", path, err), tx.Rollback())
	}
	if err := tx.Commit(); err != nil {
		return ioError("commit", path, err)
	}
	return ioError("commit", path, seam.After(fault.OpCommit, path))
}

// boltOptions returns a copy of options with the defaults of all our files.
func boltOptions(options *bbolt.Options) *bbolt.Options {
	o := bbolt.Options{FreelistType: bbolt.FreelistMapType}
	if options != nil {
		o = *options
	}
	if o.Timeout == 0 {
		o.Timeout = boltLockWait
	}
	o.NoStatistics = true
	return &o
}
