package sqldb

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/ncruces/go-sqlite3"

	"github.com/edri-io/edri/event"
)

// ownTables are in each file. The one row of edri_source has the :last of the last write, and the epoch in which
// that event was appended. edri_progress has the :last up to which each statement has read. One position for the
// file would not do, because its tables may be filled at different times. For the rights, see rights.go.
const ownTables = `create table if not exists main.edri_source(epoch text, last integer);
	create table if not exists main.edri_progress(statement text primary key, last integer, rights text)`

// createFile creates a missing file for its owner alone, and returns the file's URI for SQLite.
func createFile(path string) (uri string, err error) {
	if path == "" {
		return "", nil
	}
	path, err = filepath.Abs(path)
	if err != nil {
		return "", err
	}
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err == nil {
		err = file.Close()
	}
	if err != nil && !errors.Is(err, fs.ErrExist) {
		return "", err
	}
	escaped := strings.ReplaceAll(url.QueryEscape(path), "+", "%20")
	return "file:" + escaped + "?modeof=" + escaped, nil // SQLite's journal gets the file's mode
}

// fileError names the file in an error of SQLite.
func (db *DB) fileError(err error) error {
	code, ok := errors.AsType[sqlite3.ErrorCode](err)
	switch {
	case !ok:
		return err
	case code == sqlite3.BUSY:
		return event.Errorf(event.CodeUnavailable, "another program has locked %s; try again, or raise --timeout", db.cfg.Path)
	}
	return fmt.Errorf("%s: %w", cmp.Or(db.cfg.Path, "temporary database"), err)
}

// checkSource refuses a file with rows from a history that the cluster does not have.
func (db *DB) checkSource(writes bool) error {
	if writes {
		if err := db.conn.Exec(ownTables); err != nil {
			return err
		}
	}
	rows, err := db.query("select 1 from sqlite_schema where name = 'edri_source'")
	if err != nil || len(rows) == 0 {
		return err
	}
	rows, err = db.query("select epoch, last from edri_source where last > 0")
	if err != nil || len(rows) == 0 {
		return err
	}
	epoch := rows[0][0]
	last, err := parsePosition(rows[0][1])
	if err != nil || last <= db.last && (epoch == db.epoch.String() || epoch == db.epochAt(last).String()) {
		return err
	}
	return event.Errorf(event.CodeEpochChanged, "%s was built up to position %d of epoch %s, and this cluster does not have that event: "+
		"it was restored, or is another cluster; delete the file and build it again", cmp.Or(db.cfg.Path, "the temporary database"), last, epoch)
}

func (db *DB) saveSource() error {
	_, err := db.query("replace into edri_source(rowid, epoch, last) values (1, ?, ?)", db.epochAt(db.last), db.last)
	return err
}

// epochAt returns the epoch in which an event was appended. If the node's lineage is behind, it returns the current epoch.
func (db *DB) epochAt(p event.Position) event.Epoch {
	if len(db.lineage) == 0 || db.lineage.Current() != db.epoch {
		return db.epoch
	}
	return db.lineage.At(p)
}

func (s *statement) loadProgress() error {
	rows, err := s.db.query("select coalesce(last + 1, 0), rights from edri_progress where statement = ?", s.words)
	if err != nil || len(rows) == 0 {
		return err
	}
	tables, err := s.db.query("select name from pragma_table_list")
	if err != nil {
		return err
	}
	s.resumes = slices.ContainsFunc(tables, func(row []string) bool { return s.words.readsTable(row[0]) })
	s.builtWith = rows[0][1]
	s.unseen, err = parsePosition(rows[0][0])
	return err
}

func (s *statement) saveProgress() error {
	if len(s.selected) == 0 {
		return nil
	}
	if err := s.keepRights(); err != nil || s.unfinished > 0 {
		return err
	}
	_, err := s.db.query("update edri_progress set last = ? where statement = ?", s.db.last, s.words)
	return err
}

func parsePosition(text string) (event.Position, error) {
	n, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		return 0, fmt.Errorf("read the file's position: %w", err)
	}
	return event.Position(n), nil
}
