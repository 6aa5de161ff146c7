package outside

import (
	"bytes"
	"fmt"
	"os/exec"
	"syscall"
	"time"

	"github.com/edri-io/edri/internal/base/procgroup"
)

const readyWithin = 3 * time.Minute

// command prepares a program that works in dir, sees none of the user's settings, and ends with this process.
func command(dir, path string, args ...string) *exec.Cmd {
	cmd := exec.Command(path, args...)
	cmd.Dir = dir
	cmd.Env = []string{"HOME=" + dir, "TMPDIR=" + dir, "PATH=/usr/bin:/bin", "LC_ALL=C", "TZ=UTC"}
	cmd.SysProcAttr = procgroup.Attributes()
	return cmd
}

// serve starts a server, and waits until ready succeeds. stop sends the signal and waits for the server's end.
func serve(cmd *exec.Cmd, signal syscall.Signal, ready func() error) (stop func(), err error) {
	var printed bytes.Buffer
	cmd.Stdout = &printed
	cmd.Stderr = &printed
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		_ = cmd.Wait() // the output has the reason
	}()
	stop = func() {
		_ = cmd.Process.Signal(signal) // it may have ended
		<-ended
	}
	late := time.After(readyWithin)
	for err := ready(); err != nil; err = ready() {
		select {
		case <-time.After(50 * time.Millisecond):
			continue
		case <-late:
			stop()
		case <-ended:
		}
		return nil, fmt.Errorf("start %s: %w\n%s", cmd.Path, err, &printed)
	}
	return stop, nil
}
