package store

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"runtime/debug"
	"slices"
	"syscall"

	"go.etcd.io/bbolt"
)

// The file is a bbolt file with a bucket per table and one for ourselves,
// whose name no table can have:
//
//	"~format"  "version" → u32 little endian | CRC-32C
//	TABLE      key       → value             | CRC-32C
const (
	formatBucket  = "~format"
	formatVersion = 1
)

// If the system refuses even smallMmap bytes of address space, Open gives up.
const smallMmap = 128 << 20

var versionKey = []byte("version")

func newTable(name string, ordered []string) table {
	t := table{name: name, seed: tableSeed(name), fill: fillUnordered}
	if slices.Contains(ordered, name) {
		t.fill = fillOrdered
	}
	return t
}

// initFile fills a new file.
func (db *DB) initFile(tx *bbolt.Tx) error {
	b, err := tx.CreateBucket([]byte(formatBucket))
	if err != nil {
		return err
	}
	version := binary.LittleEndian.AppendUint32(nil, formatVersion)
	if err := b.Put(versionKey, sealRow(tableSeed(formatBucket), versionKey, version)); err != nil {
		return err
	}
	return db.addTables(tx)
}

func (db *DB) addTables(tx *bbolt.Tx) error {
	for _, t := range db.tables {
		if _, err := tx.CreateBucketIfNotExists([]byte(t.name)); err != nil {
			return fmt.Errorf("create table %q: %w", t.name, err)
		}
	}
	return nil
}

// prepareFile checks the format of an open file and adds missing tables.
func (db *DB) prepareFile() (err error) {
	defer recoverCorrupt(&err, db.path, debug.SetPanicOnFault(true))
	missing := false
	err = db.bolt.View(func(tx *bbolt.Tx) error {
		for _, t := range db.tables {
			missing = missing || tx.Bucket([]byte(t.name)) == nil
		}
		if err := db.checkFormat(tx); err != nil || !missing {
			return err
		}
		return db.checkOtherNames(tx)
	})
	if err != nil || !missing {
		return err
	}
	tx, err := db.bolt.Begin(true)
	if err != nil {
		return ioError("begin", db.path, err)
	}
	if err := db.addTables(tx); err != nil {
		return errors.Join(err, tx.Rollback())
	}
	return CommitBolt(db.cfg.Seam, tx)
}

// checkFormat refuses a file that was written by a newer version, or by
// something else.
func (db *DB) checkFormat(tx *bbolt.Tx) error {
	path, b := db.path, tx.Bucket([]byte(formatBucket))
	if b == nil && db.isForeign(tx) {
		return fmt.Errorf("open %s: %w: not a state file", path, ErrFormat)
	}
	if b == nil {
		return &CorruptError{Path: path, Table: formatBucket, Detail: "the table is missing"}
	}
	version, ok := openRow(tableSeed(formatBucket), versionKey, b.Get(versionKey))
	if !ok {
		version = nil
	}
	return checkVersion(path, version)
}

// checkVersion refuses a value of the version row other than this version's.
func checkVersion(path string, version []byte) error {
	if len(version) != 4 {
		return &CorruptError{Path: path, Table: formatBucket, Key: versionKey, Detail: "bad version row"}
	}
	if v := binary.LittleEndian.Uint32(version); v != formatVersion {
		return fmt.Errorf("open %s: %w: version %d, this program knows %d", path, ErrFormat, v, formatVersion)
	}
	return nil
}

// isForeign reports whether a file has buckets, but none of the tables. A file that was cut to nothing has no buckets.
func (db *DB) isForeign(tx *bbolt.Tx) bool {
	first, _ := tx.Cursor().First()
	return first != nil && !slices.ContainsFunc(db.tables, func(t table) bool { return tx.Bucket([]byte(t.name)) != nil })
}

// checkOtherNames returns ErrCorrupt if a bucket that is not in the configuration may be a missing table whose name
// is damaged. The checksum of a row covers the name of its table.
func (db *DB) checkOtherNames(tx *bbolt.Tx) error {
	return tx.ForEach(func(name []byte, b *bbolt.Bucket) error {
		if slices.Contains(db.cfg.Tables, string(name)) {
			return nil
		}
		key, raw := b.Cursor().First()
		if _, ok := openRow(tableSeed(string(name)), key, raw); key != nil && !ok {
			return &CorruptError{Path: db.path, Table: string(name), Detail: "the rows do not belong to a table of this name"}
		}
		return nil
	})
}

// openFile opens the state file. The freelist is kept in the file:
// finding the free pages again at open would mean reading all of it. The file
// must not outgrow its map, because growing the map waits until no read
// transaction is open, and one always is.
func (db *DB) openFile() (*bbolt.DB, error) {
	var fileSize int64
	if info, err := os.Stat(db.path); err == nil {
		fileSize = info.Size()
	}
	for wanted := db.cfg.InitialMmap; ; wanted /= 4 {
		size := int(mapSize(wanted, fileSize))
		file, err := OpenBolt(db.cfg.Seam, db.path, &bbolt.Options{FreelistType: bbolt.FreelistMapType, InitialMmapSize: size, MaxSize: size})
		if !errors.Is(err, syscall.ENOMEM) || wanted <= max(smallMmap, 2*fileSize) {
			return file, err
		}
	}
}
