package datadir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/fault"
	"github.com/edri-io/edri/store"
)

// The state and the journal are stored together in a generation, a directory named data-NNNNNN. The file CURRENT names
// the generation in use:
//
//	DIR/CURRENT              "data-000002\n"
//	DIR/data-000002/         state.db, journal/, origin.json if it was installed
//	DIR/staging/export-*/    files being sent, also backup-*/; removed at each start
//	DIR/staging/segments/    sealed segments that were fetched, see consensus/internal/snapshot/staging.go
//	DIR/RESTORING            the directory is half restored, see consensus/node_restore.go
//	DIR/quarantine/          damaged files, see quarantine.go
//
// A snapshot is installed by writing the next generation completely and then renaming one file over CURRENT, so that a
// crash leaves either the old state or the new one.
const (
	currentFile      = "CURRENT"
	stagingDir       = "staging"
	segmentsDir      = "segments"
	generationPrefix = "data-"
)

// Directory is a node's data directory. Each generation is a subdirectory with a state and a journal.
type Directory struct {
	Dir  string
	Seam fault.Seam
}

// Current returns the path of the current generation, which is the directory with the state and the journal, or "" in
// an empty data directory. It changes nothing. If the generation is marked as damaged, it returns the path and an error.
func (g Directory) Current() (string, error) {
	path, err := g.Named()
	if err != nil || path == "" {
		return "", err
	}
	why, err := g.Marked(path)
	if err == nil && why != "" {
		err = fmt.Errorf("%w: %s was found damaged: %s", store.ErrCorrupt, path, why)
	}
	return path, err
}

// Named returns the directory that the file CURRENT names, or "" in an empty data directory. CURRENT has no checksum,
// because edri 0.7.0 could not read one. Instead, its content is checked against the directories that exist.
func (g Directory) Named() (string, error) {
	name, err := os.ReadFile(g.CurrentPath())
	if errors.Is(err, fs.ErrNotExist) {
		return "", g.refuseOrphans("")
	}
	if err != nil {
		return "", fmt.Errorf("read %s: %w", currentFile, err)
	}
	n, err := parseGeneration(strings.TrimSuffix(string(name), "\n"))
	if err != nil {
		return "", &store.CorruptError{Path: g.CurrentPath(), Detail: err.Error()}
	}
	path := g.Path(n)
	switch _, err := os.Stat(path); {
	case errors.Is(err, fs.ErrNotExist):
		return "", &store.CorruptError{Path: g.CurrentPath(), Detail: fmt.Sprintf("it names %s, which is missing", path)}
	case err != nil:
		return "", fmt.Errorf("look for the generation: %w", err)
	}
	return path, g.refuseOrphans(path)
}

// refuseOrphans keeps a damaged data directory from being treated as empty. It applies if the file CURRENT is missing,
// or names a directory without a state file. It then returns an error if any data-NNNNNN directory has a state file.
func (g Directory) refuseOrphans(current string) error {
	found, err := filepath.Glob(filepath.Join(g.Dir, generationPrefix+"*", core.StateFile))
	if err != nil {
		return fmt.Errorf("list generations: %w", err)
	}
	if len(found) == 0 || slices.Contains(found, filepath.Join(current, core.StateFile)) {
		return nil
	}
	detail := "it is missing beside " + found[0]
	if current != "" {
		detail = fmt.Sprintf("it names %s, which has no state, beside %s", current, found[0])
	}
	return &store.CorruptError{Path: g.CurrentPath(), Detail: detail}
}

// all returns the paths of all generations. A generation is a directory with one copy of the state and the journal.
func (g Directory) all() ([]string, error) {
	all, err := filepath.Glob(filepath.Join(g.Dir, generationPrefix+"*"))
	if err != nil {
		return nil, fmt.Errorf("list generations: %w", err)
	}
	return all, nil
}

// HasCopies reports whether the data directory may hold extra copies of the state or the journal. Such copies are in a
// second data-NNNNNN directory, or among the temporary files of a backup or a snapshot transfer.
func (g Directory) HasCopies() (bool, error) {
	all, err := g.all()
	if err != nil {
		return false, err
	}
	staged, err := os.ReadDir(g.Staging())
	if err != nil {
		return false, fmt.Errorf("list staging directory: %w", err)
	}
	segments, err := os.ReadDir(g.StagedSegments())
	if err != nil {
		return false, fmt.Errorf("list staged segments: %w", err)
	}
	// The staging directory always contains the segments folder, so that one entry does not count.
	return len(all) > 1 || len(staged) > 1 || len(segments) > 0, nil
}

// Fresh creates an empty data-NNNNNN directory for a state and a journal, and returns its path. The new directory has a
// higher number than all others.
func (g Directory) Fresh() (string, error) {
	all, err := g.all()
	if err != nil {
		return "", err
	}
	last := uint64(0)
	for _, path := range all {
		if n, err := parseGeneration(filepath.Base(path)); err == nil {
			last = max(last, n)
		}
	}
	path := g.Path(last + 1)
	if err := os.MkdirAll(path, 0o700); err != nil {
		return "", fmt.Errorf("create %s: %w", path, err)
	}
	return path, nil
}

// Latest returns the path of the newest data-NNNNNN directory other than the given path. It returns "" if there is no
// such directory.
func (g Directory) Latest(but string) (latest string, err error) {
	all, err := g.all()
	if err != nil {
		return "", err
	}
	for _, path := range all { // sorted by name, which is numeric order below one million
		if path != but {
			latest = path
		}
	}
	return latest, nil
}

// StandIn creates an empty temporary directory for the placeholder state, which a node uses while its real state is
// damaged. The file CURRENT never names this directory.
func (g Directory) StandIn() (string, error) {
	if err := g.makeStaging(); err != nil {
		return "", err
	}
	path := filepath.Join(g.Staging(), "stand-in")
	if err := os.RemoveAll(path); err != nil {
		return "", fmt.Errorf("remove %s: %w", path, err)
	}
	if err := os.MkdirAll(path, 0o700); err != nil {
		return "", fmt.Errorf("create %s: %w", path, err)
	}
	return path, nil
}

// NewestOrigin returns the Raft index and term of the newest snapshot that this node has received. It reads them from
// the file origin.json in each data-NNNNNN directory.
func (g Directory) NewestOrigin() (newest Origin, err error) {
	all, err := g.all()
	if err != nil {
		return Origin{}, err
	}
	for _, path := range all {
		origin, err := readOrigin(path)
		if err != nil {
			return Origin{}, err
		}
		if origin.Index > newest.Index {
			newest = origin
		}
	}
	return newest, nil
}

// Begin sets up an empty data directory. It creates data-000001 for the state and the journal, and returns that path.
func (g Directory) Begin() (string, error) {
	path := g.Path(1)
	if err := os.MkdirAll(path, 0o700); err != nil {
		return "", fmt.Errorf("create %s: %w", path, err)
	}
	return path, g.SwitchTo(path)
}

// SwitchTo atomically rewrites the file CURRENT, so that the node uses the state and the journal in the given
// directory. That directory must be complete.
func (g Directory) SwitchTo(path string) error {
	if err := store.SyncDir(g.Seam, g.Dir); err != nil {
		return err
	}
	return store.WriteFileAtomic(g.Seam, g.CurrentPath(), []byte(filepath.Base(path)+"\n"))
}

// Clean removes all data-NNNNNN directories except the given directory. If a directory is marked as damaged, clean
// moves it to the quarantine folder instead.
//
// It also removes the temporary files of snapshot transfers. Fully downloaded journal segments stay for the next
// transfer.
func (g Directory) Clean(keep string) error {
	if err := g.QuarantineMarked(keep); err != nil {
		return err
	}
	var leftovers []string
	for _, pattern := range []string{
		filepath.Join(g.Dir, generationPrefix+"*"),
		filepath.Join(g.Staging(), "*"),
		filepath.Join(g.StagedSegments(), "*"+store.TempPath("")),
	} {
		found, err := filepath.Glob(pattern)
		if err != nil {
			return fmt.Errorf("list %s: %w", pattern, err)
		}
		leftovers = append(leftovers, found...)
	}
	for _, path := range leftovers {
		if path == keep || path == g.StagedSegments() {
			continue
		}
		if err := os.RemoveAll(path); err != nil {
			return fmt.Errorf("remove %s: %w", path, err)
		}
	}
	return g.makeStaging()
}

func (g Directory) makeStaging() error {
	if err := os.MkdirAll(g.StagedSegments(), 0o700); err != nil {
		return fmt.Errorf("create %s: %w", g.StagedSegments(), err)
	}
	return nil
}

// CurrentPath returns the path of the file that names the generation in use.
func (g Directory) CurrentPath() string { return filepath.Join(g.Dir, currentFile) }

// Staging returns the directory for files that are being sent or received.
func (g Directory) Staging() string { return filepath.Join(g.Dir, stagingDir) }

// StagedSegments returns the directory for fetched journal segments.
func (g Directory) StagedSegments() string { return filepath.Join(g.Staging(), segmentsDir) }

// Path returns the directory of generation n.
func (g Directory) Path(n uint64) string {
	return filepath.Join(g.Dir, fmt.Sprintf("%s%06d", generationPrefix, n))
}

func parseGeneration(name string) (uint64, error) {
	digits, ok := strings.CutPrefix(name, generationPrefix)
	n, err := strconv.ParseUint(digits, 10, 64)
	if !ok || err != nil || n == 0 {
		return 0, fmt.Errorf("%q is not the name of a generation", name)
	}
	return n, nil
}

// RaftDir is the subdirectory that holds the Raft log.
const RaftDir = "raft"

// Exists reports whether a file may exist. Whoever opens it meets any other error.
func Exists(path string) bool {
	_, err := os.Stat(path)
	return !errors.Is(err, fs.ErrNotExist)
}
