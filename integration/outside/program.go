package outside

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

var errUnavailable = errors.New("cannot run here")

// TB is the part of testing.TB that this package uses.
type TB interface {
	Helper()
	TempDir() string
	Cleanup(func())
	Skip(...any)
	Fatal(...any)
}

// Find returns the path of a program that make outside installs: duckdb, jq, psql, or python with psycopg.
func Find(name string) (string, error) { return find("outside", name) }

// find returns the path of a program that a target of the Makefile installs.
func find(target, name string) (string, error) {
	dir, err := os.Getwd()
	if err != nil {
		return "", err
	}
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if path, err := exec.LookPath(filepath.Join(dir, "bin", "."+target, "bin", name)); err == nil {
			return filepath.EvalSymlinks(path)
		}
		if _, err := os.Stat(filepath.Join(dir, "Makefile")); err == nil {
			break // the checkout's root
		}
	}
	return "", fmt.Errorf("%s %w: install it with make %s", name, errUnavailable, target)
}

// Program is Find for a test, which skips without the program.
func Program(t TB, name string) string {
	t.Helper()
	path, err := Find(name)
	check(t, err)
	return path
}

// DuckDBFlags keep DuckDB from reading the user's settings and from downloading extensions.
func DuckDBFlags() []string {
	return []string{"-batch", "-bail", "-init", os.DevNull, "-cmd", "set autoinstall_known_extensions = false"}
}

// DuckDB runs statements, and returns their rows as CSV without a header and without the last line feed.
func DuckDB(t TB, sql string) string {
	t.Helper()
	return output(t, "duckdb", append(DuckDBFlags(), "-csv", "-noheader", "-c", sql)...)
}

func output(t TB, name string, args ...string) string {
	t.Helper()
	var stderr strings.Builder
	cmd := exec.Command(Program(t, name), args...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatal(cmd, err, stderr.String())
	}
	return strings.TrimSuffix(string(out), "\n")
}

func check(t TB, err error) {
	t.Helper()
	if errors.Is(err, errUnavailable) {
		t.Skip(err)
	}
	if err != nil {
		t.Fatal(err)
	}
}
