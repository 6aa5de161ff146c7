package pki

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/edri-io/edri/internal/fault"
)

// steps runs a function with a fault at each of its steps, as a crash and as an error.
func steps(t *testing.T, run func(t *testing.T, seam fault.Seam)) {
	t.Helper()
	for _, inject := range []func(int) *fault.Injector{fault.CrashAt, fault.FailAt} {
		for n := 1; ; n++ {
			injector := inject(n)
			run(t, injector.Seam())
			if !injector.Fired() {
				if n < 5 {
					t.Fatalf("there are only %d steps", n-1)
				}
				break
			}
		}
	}
}

func read(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestAFolderIsMadeWholeOrNotAtAll(t *testing.T) {
	t.Parallel()
	a := newAuthority(t)
	files, err := FilesWith(AuthorityFiles("ca"), a.Pair)
	if err != nil {
		t.Fatal(err)
	}
	node, err := FilesWith(FilesOf("n1", Node), issue(t, a, Holder{Node, "n1"}), a.Certificate)
	if err != nil {
		t.Fatal(err)
	}
	files = append(files, node...)
	steps(t, func(t *testing.T, seam fault.Seam) {
		parent := t.TempDir()
		dir := filepath.Join(parent, "certs")
		made := CreateFolder(seam, dir, files)
		if _, err := os.Stat(dir); errors.Is(err, fs.ErrNotExist) {
			if made == nil {
				t.Error("no error, and no folder")
			}
			if left, err := os.ReadDir(parent); err != nil || len(left) > 0 {
				t.Errorf("after %v there is %v", made, left)
			}
			return
		}
		if _, err := ReadAuthority(filepath.Join(dir, "ca")); err != nil {
			t.Errorf("after %v: %v", made, err)
		}
		open(t, FilesOf(filepath.Join(dir, "n1"), Node))
	})
}

func TestKeysAreForTheirOwnerAlone(t *testing.T) {
	t.Parallel()
	a := newAuthority(t)
	dir := filepath.Join(t.TempDir(), "new", "n1")
	files, err := FilesWith(FilesOf("", Node), issue(t, a, Holder{Node, "n1"}), a.Certificate)
	if err != nil {
		t.Fatal(err)
	}
	if err := CreateFolder(nil, dir, files); err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]fs.FileMode{"": 0o700, "node.key": 0o600} {
		info, err := os.Stat(filepath.Join(dir, path))
		if err != nil || info.Mode().Perm() != want {
			t.Errorf("%q has mode %v, want %v; %v", path, info.Mode(), want, err)
		}
	}
}

func TestWhatIsThereIsNotOverwritten(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	file := filepath.Join(dir, "file")
	if err := os.WriteFile(file, []byte("mine"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{dir, dir + "/", file, filepath.Join(dir, ".")} {
		if err := CreateFolder(nil, path, []File{{"a", nil, keyMode}}); !errors.Is(err, ErrExists) {
			t.Errorf("%s: %v", path, err)
		}
	}
	// A folder that appears meanwhile stays, too.
	late := filepath.Join(dir, "late")
	err := CreateFolder(func(s fault.Step) error {
		if s.Op == fault.OpRename && !s.After {
			return errors.Join(os.Mkdir(late, 0o700), os.WriteFile(filepath.Join(late, "theirs"), nil, 0o600))
		}
		return nil
	}, late, []File{{"a", nil, keyMode}})
	if !errors.Is(err, ErrExists) {
		t.Errorf("a folder that appeared meanwhile: %v", err)
	}
	read(t, filepath.Join(late, "theirs"))
}

func TestFilesAreReplacedWhole(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	paths := []string{filepath.Join(dir, "a"), filepath.Join(dir, "b")}
	steps(t, func(t *testing.T, seam fault.Seam) {
		var files []File
		for _, path := range paths {
			if err := errors.Join(os.WriteFile(path, []byte("old"), 0o600), os.Chmod(path, 0o640)); err != nil {
				t.Fatal(err)
			}
			files = append(files, File{path, []byte("newer"), publicMode})
		}
		err := ReplaceFiles(seam, files)
		got := read(t, paths[0]) + " " + read(t, paths[1])
		if possible := []string{"old old", "newer old", "newer newer"}; !slices.Contains(possible, got) || err == nil && got != possible[2] {
			t.Errorf("after %v the files are %s", err, got)
		}
		if info, err := os.Stat(paths[1]); err != nil || info.Mode().Perm() != 0o640 {
			t.Errorf("the mode is %v now, %v", info.Mode(), err)
		}
		if left, err := os.ReadDir(dir); err != nil || len(left) != len(paths) {
			t.Errorf("there is %v, %v", left, err)
		}
	})
}

func TestFilesAreSyncedBeforeTheyAppear(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	record := fault.Record()
	if err := CreateFolder(record.Seam(), filepath.Join(dir, "certs"), []File{{"n1/a", nil, keyMode}, {"n1/b", nil, keyMode}}); err != nil {
		t.Fatal(err)
	}
	var did []string
	for _, s := range record.Steps() {
		if s.After {
			did = append(did, string(s.Op))
		}
	}
	if got, want := strings.Join(did, " "), "create write sync create write sync syncdir syncdir rename syncdir"; got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

func TestNamesAndHosts(t *testing.T) {
	t.Parallel()
	for _, good := range []string{"n1", "N.1_a-b", strings.Repeat("a", 63)} {
		if err := CheckName(good); err != nil {
			t.Error(err)
		}
	}
	for _, bad := range []string{"", ".", "..", "-n", "a/b", "a b", "a*", "ä", strings.Repeat("a", 64)} {
		if CheckName(bad) == nil {
			t.Errorf("the name %q was taken", bad)
		}
	}
	for _, good := range []string{"10.0.0.1", "::1", "fd00::1", "localhost", "edri.example.org", "*.example.org", "edri_1", "1a"} {
		if err := CheckHostname(good); err != nil {
			t.Error(err)
		}
	}
	for _, bad := range []string{"", "10.0.0.1:7420", "10.0.0.300", "10.0.0", "7420", "[::1]", "a..b", "example.org.", "*", "a.*.b", "http://a", "a b", "bücher.example", "-a"} {
		if CheckHostname(bad) == nil {
			t.Errorf("the host %q was taken", bad)
		}
	}
}
