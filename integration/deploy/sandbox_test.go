//go:build linux

package deploy

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

const (
	toolsEnv  = "EDRI_DEPLOY_TOOLS" // the folder that the script tools has filled
	imageEnv  = "EDRI_DEPLOY_IMAGE" // the image's archive
	insideEnv = "EDRI_DEPLOY_INSIDE"

	repository = "../.."
	patience   = 5 * time.Minute // for any one command or condition
)

// needTools puts Helm and the other programs on the PATH, or skips the test.
func needTools(t *testing.T) {
	t.Helper()
	if os.Getenv(toolsEnv) == "" || os.Getenv(imageEnv) == "" {
		t.Skip("needs Helm, Kubernetes and the image: run make deploy-check")
	}
	t.Setenv("PATH", filepath.Join(os.Getenv(toolsEnv), "bin")+":"+os.Getenv("PATH")+":/usr/sbin:/sbin")
}

// enterSandbox reports whether the test runs in its own namespaces. If not, it has run the test there.
func enterSandbox(t *testing.T) bool {
	t.Helper()
	needTools(t)
	if os.Getenv(insideEnv) != "" {
		return true
	}
	if os.Geteuid() != 0 {
		t.Skip("needs root, to run containers as another user")
	}
	cmd := exec.CommandContext(t.Context(), "unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc",
		os.Args[0], "-test.v", "-test.timeout=25m", "-test.run=^"+t.Name()+"$")
	cmd.Env = append(os.Environ(), insideEnv+"=1", "TMPDIR="+t.TempDir(), "NO_PROXY=*", "no_proxy=*")
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	must(t, cmd.Run())
	return false
}

// scratch returns a folder that lasts as long as the sandbox. Its mounts would hinder t.TempDir.
func scratch(t *testing.T) string {
	t.Helper()
	dir, err := os.MkdirTemp("", "")
	must(t, err)
	return dir
}

// output runs a program. The error has its standard error.
func output(words ...string) (string, error) {
	out, err := exec.Command(words[0], words[1:]...).Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		err = fmt.Errorf("%s: %w: %s", strings.Join(words, " "), err, exit.Stderr)
	}
	return string(out), err
}

// script runs lines of shell until one fails.
func script(format string, args ...any) error {
	_, err := output("bash", "-euc", fmt.Sprintf(format, args...))
	return err
}

// eventually waits until check returns no error.
func eventually(t *testing.T, check func() error) {
	t.Helper()
	for end := time.Now().Add(patience); ; time.Sleep(250 * time.Millisecond) {
		if err := check(); err == nil || time.Now().After(end) {
			must(t, err)
			return
		}
	}
}

// tail returns the end of a log.
func tail(path string) string {
	text, _ := os.ReadFile(path) // a missing log is empty
	return string(text[max(0, len(text)-4000):])
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
