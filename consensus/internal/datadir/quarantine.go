package datadir

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/edri-io/edri/store"
)

// A generation is a directory with a state and a journal. A damaged generation is marked with a file that gives the
// reason, and is never opened again. Once a new generation has replaced it, it is moved unchanged to a directory such
// as
//
//	DIR/quarantine/data-000001-20260102T150405Z/
//
// The node never serves or deletes data in quarantine. It writes the marker file first, so that a crash at any point
// cannot hide the damage:
//
//	time of the crash                    result after the restart
//	before the mark                      the damage is found again when the data is read
//	after the mark                       the state is fetched from the other nodes
//	after the switch to the new state    the old generation is moved to quarantine
const (
	MarkFile      = "DAMAGED"
	QuarantineDir = "quarantine"
	// maxQuarantined limits the number of damaged files and directories in the quarantine folder. Without a limit,
	// faulty hardware that damages data again and again would fill the disk. An operator must check such a machine.
	maxQuarantined = 8
)

// Mark durably writes the file DAMAGED, with the reason, into the directory of a state and its journal. The node never
// opens that directory again.
func (g Directory) Mark(path string, why error) error {
	return store.WriteFileAtomic(g.Seam, filepath.Join(path, MarkFile), []byte(why.Error()+"\n"))
}

// Marked returns the reason in the given directory's DAMAGED file, or "" if the directory is not marked as damaged.
func (g Directory) Marked(path string) (why string, err error) {
	b, err := os.ReadFile(filepath.Join(path, MarkFile))
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	if err != nil {
		return "", fmt.Errorf("read mark of damage: %w", err)
	}
	return cmp.Or(strings.TrimSpace(string(b)), "no reason given"), nil
}

// MarkAll marks every data-NNNNNN directory as damaged. It is for the case that the file CURRENT is unusable, so that
// the node cannot tell which directory was in use.
func (g Directory) MarkAll(why error) error {
	all, err := g.all()
	if err != nil {
		return err
	}
	for _, path := range all {
		if was, err := g.Marked(path); err != nil || was != "" {
			if err != nil {
				return err
			}
			continue
		}
		if err := g.Mark(path, why); err != nil {
			return err
		}
	}
	return nil
}

// Quarantine durably moves a damaged file or folder of the data directory into the quarantine folder, where an operator
// can examine it. It returns the new path.
func (g Directory) Quarantine(path string) (to string, err error) {
	dir := filepath.Join(g.Dir, QuarantineDir)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return "", fmt.Errorf("create quarantine: %w", err)
	}
	name := filepath.Base(path) + "-" + time.Now().UTC().Format("20060102T150405Z")
	to = filepath.Join(dir, name)
	for i := 2; ; i++ {
		if _, err := os.Lstat(to); errors.Is(err, fs.ErrNotExist) {
			break
		}
		to = filepath.Join(dir, fmt.Sprintf("%s-%d", name, i))
	}
	if err := store.Rename(g.Seam, path, to); err != nil {
		return "", fmt.Errorf("move to quarantine: %w", err)
	}
	// Rename syncs only the target directory. The source directory must be synced too.
	return to, errors.Join(store.SyncDir(g.Seam, filepath.Dir(path)), store.SyncDir(g.Seam, g.Dir))
}

// QuarantineMarked moves every data-NNNNNN directory that is marked as damaged to the quarantine folder. It skips the
// given directory.
func (g Directory) QuarantineMarked(keep string) error {
	all, err := g.all()
	if err != nil {
		return err
	}
	for _, path := range all {
		if path == keep {
			continue
		}
		why, err := g.Marked(path)
		if err == nil && why != "" {
			_, err = g.Quarantine(path)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// CheckQuarantineRoom returns an error if the quarantine folder already holds the maximum number of damaged items.
func (g Directory) CheckQuarantineRoom() error {
	count, err := g.Quarantined()
	if err != nil {
		return err
	}
	if count >= maxQuarantined {
		return fmt.Errorf("%s holds %d damaged items already; check this machine's disk and memory, then empty that folder",
			filepath.Join(g.Dir, QuarantineDir), count)
	}
	return nil
}

// Quarantined returns the number of items in the quarantine folder.
func (g Directory) Quarantined() (int, error) {
	entries, err := os.ReadDir(filepath.Join(g.Dir, QuarantineDir))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return 0, fmt.Errorf("read quarantine: %w", err)
	}
	return len(entries), nil
}
