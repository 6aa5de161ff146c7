package secrets_test

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/internal/base/secrets"
)

func write(t *testing.T, dir, name, text string) {
	t.Helper()
	if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

func TestFilesOfAllEditorsHaveTheSameSecret(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for _, text := range []string{"ab", "ab\n", "ab\r\n", "\xef\xbb\xbfab\r\n", "\xff\xfea\x00b\x00\r\x00\n\x00", " ab \n\n"} {
		write(t, dir, "hub.token", text)
		if got, err := secrets.Dir(dir).Read("hub.token"); got != "ab" || err != nil {
			t.Errorf("%q: got %q, %v", text, got, err)
		}
	}
}

func TestNamesNeverLeaveTheDirectory(t *testing.T) {
	t.Parallel()
	above := t.TempDir()
	dir := filepath.Join(above, "secrets")
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	write(t, above, "other", "x")
	write(t, dir, ".hidden", "x")
	for _, name := range []string{"", ".", "..", "../other", `..\other`, filepath.Join(above, "other"), ".hidden", "a\x00", "a b", strings.Repeat("a", 101), "whsec_c2VjcmV0"} {
		_, err := secrets.Dir(dir).Read(name)
		if err == nil || errors.Is(err, fs.ErrNotExist) || len(name) > 3 && strings.Contains(err.Error(), name) {
			t.Errorf("%q: got %v, want a refusal that does not quote the name", name, err)
		}
	}
}

func TestUselessFilesAreRefused(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	write(t, dir, "empty", "\r\n")
	write(t, dir, "large", strings.Repeat("x", 65<<10))
	write(t, dir, "ansi", "caf\xe9")
	if err := os.Mkdir(filepath.Join(dir, "folder"), 0o700); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{"empty": "is empty", "large": "the limit", "ansi": "not UTF-8", "folder": "not a regular file", "none": "create " + dir} {
		if _, err := secrets.Dir(dir).Read(name); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", name, err, want)
		}
	}
}

func TestANewFileTakesEffectWithoutARestart(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		read := secrets.Dir(dir).Reader("key")
		want := func(text string) {
			t.Helper()
			if got, err := read(); got != text || errors.Is(err, fs.ErrNotExist) != (text == "") {
				t.Fatalf("got %q, %v; want %q", got, err, text)
			}
		}
		want("")
		write(t, dir, "..data", "one")
		if err := os.Symlink("..data", filepath.Join(dir, "key")); err != nil {
			t.Fatal(err)
		}
		want("one")
		write(t, dir, "..data", "two")
		time.Sleep(time.Second)
		want("two")
		if err := os.Remove(filepath.Join(dir, "key")); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		want("")
	})
}
