package main

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/edri-io/edri/internal/base/slow"
)

func TestAllThreadsOfANodeHaveOneTimerSlack(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	const chosen = 70 * time.Microsecond
	for given, want := range map[time.Duration]time.Duration{usualSlack: nodeSlack, chosen: chosen} {
		t.Run(given.String(), func(t *testing.T) {
			t.Parallel()
			runtime.LockOSThread() // the thread passes its slack on, and ends with the test
			if err := unix.Prctl(unix.PR_SET_TIMERSLACK, uintptr(given), 0, 0, 0); err != nil {
				t.Skipf("this system has no timer slack: %v", err)
			}
			threads, err := os.ReadDir(fmt.Sprintf("/proc/%d/task", startDev(t)))
			if err != nil || len(threads) < 2 {
				t.Fatalf("%d threads: %v", len(threads), err)
			}
			for _, thread := range threads {
				got, err := os.ReadFile("/proc/" + thread.Name() + "/timerslack_ns")
				if os.IsPermission(err) {
					t.Skipf("reading another process's slack needs CAP_SYS_NICE: %v", err)
				}
				if strings.TrimSpace(string(got)) != fmt.Sprint(want.Nanoseconds()) {
					t.Errorf("thread %s has the slack %q (%v), want %d", thread.Name(), got, err, want)
				}
			}
		})
	}
}

// startDev starts a node, waits for its first line, and returns its process id.
func startDev(t *testing.T) int {
	t.Helper()
	node := exec.CommandContext(t.Context(), "edri-server", "dev", "--listen", "127.0.0.1:0", "--raft-listen", "127.0.0.1:0")
	node.Dir = t.TempDir()
	out, err := node.StdoutPipe()
	if err == nil {
		err = node.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = node.Wait() }) // the end of the test's context has killed it
	if _, err := bufio.NewReader(out).ReadString('\n'); err != nil {
		t.Fatal(err)
	}
	return node.Process.Pid
}
