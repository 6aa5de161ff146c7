package consensus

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
//	DIR/staging/segments/    sealed segments that were fetched, see files_staging.go
//	DIR/RESTORING            the directory is half restored, see node_restore.go
//	DIR/quarantine/          damaged files, see files_quarantine.go
//
// A snapshot is installed by writing the next generation completely and then renaming one file over CURRENT, so that a
// crash leaves either the old state or the new one.
const (
	currentFile      = "CURRENT"
	stagingDir       = "staging"
	segmentsDir      = "segments"
	generationPrefix = "data-"
)

type generations struct {
	dir  string
	seam fault.Seam
}

// current returns the path of the current generation, which is the directory with the state and the journal, or "" in
// an empty data directory. It changes nothing. If the generation is marked as damaged, it returns the path and an error.
func (g generations) current() (string, error) {
	path, err := g.named()
	if err != nil || path == "" {
		return "", err
	}
	why, err := g.marked(path)
	if err == nil && why != "" {
		err = fmt.Errorf("%w: %s was found damaged: %s", store.ErrCorrupt, path, why)
	}
	return path, err
}

// named returns the directory that the file CURRENT names, or "" in an empty data directory. CURRENT has no checksum,
// because earlier versions could not read one. Instead, its content is checked against the directories that exist.
func (g generations) named() (string, error) {
	name, err := os.ReadFile(g.currentPath())
	if errors.Is(err, fs.ErrNotExist) {
		return "", g.refuseOrphans("")
	}
	if err != nil {
		return "", fmt.Errorf("read %s: %w", currentFile, err)
	}
	n, err := parseGeneration(strings.TrimSuffix(string(name), "\n"))
	if err != nil {
		return "", &store.CorruptError{Path: g.currentPath(), Detail: err.Error()}
	}
	path := g.path(n)
	switch _, err := os.Stat(path); {
	case errors.Is(err, fs.ErrNotExist):
		return "", &store.CorruptError{Path: g.currentPath(), Detail: fmt.Sprintf("it names %s, which is missing", path)}
	case err != nil:
		return "", fmt.Errorf("look for the generation: %w", err)
	}
	return path, g.refuseOrphans(path)
}

// refuseOrphans keeps a damaged data directory from being treated as empty. It applies if the file CURRENT is missing,
// or names a directory without a state file. It then returns an error if any data-NNNNNN directory has a state file.
func (g generations) refuseOrphans(current string) error {
	found, err := filepath.Glob(filepath.Join(g.dir, generationPrefix+"*", core.StateFile))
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
	return &store.CorruptError{Path: g.currentPath(), Detail: detail}
}

// all returns the paths of all generations. A generation is a directory with one copy of the state and the journal.
func (g generations) all() ([]string, error) {
	all, err := filepath.Glob(filepath.Join(g.dir, generationPrefix+"*"))
	if err != nil {
		return nil, fmt.Errorf("list generations: %w", err)
	}
	return all, nil
}

// hasCopies reports whether the data directory may hold extra copies of the state or the journal. Such copies are in a
// second data-NNNNNN directory, or among the temporary files of a backup or a snapshot transfer.
func (g generations) hasCopies() (bool, error) {
	all, err := g.all()
	if err != nil {
		return false, err
	}
	staged, err := os.ReadDir(g.staging())
	if err != nil {
		return false, fmt.Errorf("list staging directory: %w", err)
	}
	segments, err := os.ReadDir(g.stagedSegments())
	if err != nil {
		return false, fmt.Errorf("list staged segments: %w", err)
	}
	// The staging directory always contains the segments folder, so that one entry does not count.
	return len(all) > 1 || len(staged) > 1 || len(segments) > 0, nil
}

// fresh creates an empty data-NNNNNN directory for a state and a journal, and returns its path. The new directory has a
// higher number than all others.
func (g generations) fresh() (string, error) {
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
	path := g.path(last + 1)
	if err := os.MkdirAll(path, 0o700); err != nil {
		return "", fmt.Errorf("create %s: %w", path, err)
	}
	return path, nil
}

// latest returns the path of the newest data-NNNNNN directory other than the given path. It returns "" if there is no
// such directory.
func (g generations) latest(but string) (latest string, err error) {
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

// standIn creates an empty temporary directory for the placeholder state, which a node uses while its real state is
// damaged. The file CURRENT never names this directory.
func (g generations) standIn() (string, error) {
	if err := g.makeStaging(); err != nil {
		return "", err
	}
	path := filepath.Join(g.staging(), "stand-in")
	if err := os.RemoveAll(path); err != nil {
		return "", fmt.Errorf("remove %s: %w", path, err)
	}
	if err := os.MkdirAll(path, 0o700); err != nil {
		return "", fmt.Errorf("create %s: %w", path, err)
	}
	return path, nil
}

// newestOrigin returns the Raft index and term of the newest snapshot that this node has received. It reads them from
// the file origin.json in each data-NNNNNN directory.
func (g generations) newestOrigin() (newest snapshotOrigin, err error) {
	all, err := g.all()
	if err != nil {
		return snapshotOrigin{}, err
	}
	for _, path := range all {
		origin, err := readOrigin(path)
		if err != nil {
			return snapshotOrigin{}, err
		}
		if origin.Index > newest.Index {
			newest = origin
		}
	}
	return newest, nil
}

// begin sets up an empty data directory. It creates data-000001 for the state and the journal, and returns that path.
func (g generations) begin() (string, error) {
	path := g.path(1)
	if err := os.MkdirAll(path, 0o700); err != nil {
		return "", fmt.Errorf("create %s: %w", path, err)
	}
	return path, g.switchTo(path)
}

// switchTo atomically rewrites the file CURRENT, so that the node uses the state and the journal in the given
// directory. That directory must be complete.
func (g generations) switchTo(path string) error {
	if err := store.SyncDir(g.seam, g.dir); err != nil {
		return err
	}
	return store.WriteFileAtomic(g.seam, g.currentPath(), []byte(filepath.Base(path)+"\n"))
}

// clean removes all data-NNNNNN directories except the given directory. If a directory is marked as damaged, clean
// moves it to the quarantine folder instead.
//
// It also removes the temporary files of snapshot transfers. Fully downloaded journal segments stay for the next
// transfer.
func (g generations) clean(keep string) error {
	if err := g.quarantineMarked(keep); err != nil {
		return err
	}
	var leftovers []string
	for _, pattern := range []string{
		filepath.Join(g.dir, generationPrefix+"*"),
		filepath.Join(g.staging(), "*"),
		filepath.Join(g.stagedSegments(), "*"+store.TempPath("")),
	} {
		found, err := filepath.Glob(pattern)
		if err != nil {
			return fmt.Errorf("list %s: %w", pattern, err)
		}
		leftovers = append(leftovers, found...)
	}
	for _, path := range leftovers {
		if path == keep || path == g.stagedSegments() {
			continue
		}
		if err := os.RemoveAll(path); err != nil {
			return fmt.Errorf("remove %s: %w", path, err)
		}
	}
	return g.makeStaging()
}

func (g generations) makeStaging() error {
	if err := os.MkdirAll(g.stagedSegments(), 0o700); err != nil {
		return fmt.Errorf("create %s: %w", g.stagedSegments(), err)
	}
	return nil
}

func (g generations) currentPath() string { return filepath.Join(g.dir, currentFile) }

func (g generations) staging() string { return filepath.Join(g.dir, stagingDir) }

func (g generations) stagedSegments() string { return filepath.Join(g.staging(), segmentsDir) }

func (g generations) path(n uint64) string {
	return filepath.Join(g.dir, fmt.Sprintf("%s%06d", generationPrefix, n))
}

func parseGeneration(name string) (uint64, error) {
	digits, ok := strings.CutPrefix(name, generationPrefix)
	n, err := strconv.ParseUint(digits, 10, 64)
	if !ok || err != nil || n == 0 {
		return 0, fmt.Errorf("%q is not the name of a generation", name)
	}
	return n, nil
}
