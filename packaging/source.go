package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"time"
)

const versionFile = "internal/base/release/doc.go"

// Debian, RPM, Python and npm each spell a prerelease in another way, so there is none.
var plainVersion = regexp.MustCompile(`const Version = "(\d+\.\d+\.\d+)"`)

// source is the checkout that is packed.
type source struct {
	root     string    // absolute
	version  string    // such as "1.2.0"
	revision string    // the commit, with "+dirty" if files were changed or added
	time     time.Time // of the commit, in UTC
	python   pythonProject
}

func readSource(root string) (s source, err error) {
	if s.root, err = filepath.Abs(root); err != nil {
		return s, err
	}
	if s.python, err = readPythonProject(filepath.Join(s.root, "sdk/python/pyproject.toml")); err != nil {
		return s, err
	}
	manifest, err := os.ReadFile(filepath.Join(s.root, "sdk/typescript/package.json"))
	if err != nil {
		return s, err
	}
	var npm struct{ Version string }
	if err := json.Unmarshal(manifest, &npm); err != nil {
		return s, fmt.Errorf("read package.json: %w", err)
	}
	code, err := os.ReadFile(filepath.Join(s.root, versionFile))
	if err != nil {
		return s, err
	}
	found := plainVersion.FindSubmatch(code)
	if found == nil {
		return s, fmt.Errorf("%s has no version of three numbers", versionFile)
	}
	s.version = string(found[1])
	if s.python.Version != s.version || npm.Version != s.version {
		return s, fmt.Errorf("the version is %s, but pyproject.toml has %q and package.json has %q; run make version", s.version, s.python.Version, npm.Version)
	}
	return s, s.readCommit()
}

func (s *source) readCommit() error {
	head, err := output(s.root, nil, "git", "log", "-1", "--no-show-signature", "--format=%H %ct")
	if err != nil {
		return fmt.Errorf("find the commit, which needs a git checkout: %w", err)
	}
	commit, seconds, _ := strings.Cut(strings.TrimSpace(string(head)), " ")
	unix, err := strconv.ParseInt(seconds, 10, 64)
	if err != nil {
		return fmt.Errorf("read the commit's time: %w", err)
	}
	s.revision, s.time = commit[:12], time.Unix(unix, 0).UTC()
	changes, err := output(s.root, nil, "git", "status", "--porcelain", "--untracked-files=normal")
	if len(changes) > 0 {
		s.revision += "+dirty"
	}
	return err
}

// files returns the files of a folder of the checkout that git does not ignore, with paths below the folder.
func (s *source) files(folder string) ([]file, error) {
	dir := filepath.Join(s.root, folder)
	names, err := output(dir, nil, "git", "ls-files", "-z", "--cached", "--others", "--exclude-standard")
	if err != nil {
		return nil, err
	}
	var files []file
	for name := range strings.SplitSeq(strings.TrimSuffix(string(names), "\x00"), "\x00") {
		data, err := os.ReadFile(filepath.Join(dir, name))
		if errors.Is(err, fs.ErrNotExist) {
			continue // deleted since the commit
		} else if err != nil {
			return nil, err
		}
		files = append(files, file{path: name, mode: 0o644, data: data})
	}
	return sorted(files), nil
}

// output runs a program in dir and returns its standard output. A nil env is this process's environment.
func output(dir string, env []string, program string, args ...string) ([]byte, error) {
	var problems bytes.Buffer
	cmd := exec.Command(program, args...)
	cmd.Dir, cmd.Env, cmd.Stderr = dir, env, &problems
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("%s %s: %w\n%s%s", program, strings.Join(args, " "), err, out, &problems)
	}
	return out, nil
}
