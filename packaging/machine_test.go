package main

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"
)

// cleanRoot is a small system of this machine's Debian release. It is kept for the next check.
const cleanRoot = "bin/.clean-root.tar"

// machine is a clean system with systemd, in a container without a network. It has the user
// "person", the folder /tour for the tour, and /tour/dist.
type machine struct {
	root string
	init string // the process id of its systemd
}

func boot(t *testing.T) *machine {
	t.Helper()
	m := &machine{root: t.TempDir()}
	run(t, inCheckout("."), fmt.Sprintf(`
		if [ ! -e %[1]s ]; then
			mkdir -p bin
			. /etc/os-release
			shopt -s nullglob
			mmdebstrap --variant=apt --format=tar --include=systemd,curl,python3,rpm,sudo "$VERSION_CODENAME" %[1]s.part \
				/etc/apt/sources.lis[t] /etc/apt/sources.list.d/*.{list,sources}
			mv %[1]s.part %[1]s
		fi
		tar -xf %[1]s -C %[2]s --exclude './dev/*'
		cp -a %[3]s %[2]s/tour
		chroot %[2]s useradd --create-home person`, cleanRoot, m.root, tourFolder(t)))

	args := []string{"--quiet", "--directory", m.root, "--machine", "localhost", "--register=no", "--private-network", "--link-journal=no",
		"--console=passive", "--kill-signal=SIGRTMIN+3", "--bind-ro", inCheckout("dist") + ":/tour/dist"}
	if _, err := os.Stat("/run/systemd/system"); err != nil {
		args = append(args, "--keep-unit") // no systemd runs here that could make a unit
	}
	container := exec.Command("systemd-nspawn", append(args, "/lib/systemd/systemd")...)
	var complaints strings.Builder
	container.Stderr = &complaints
	if err := container.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if t.Failed() && m.init != "" {
			words := append(m.enter(), "journalctl", "--no-pager", "--lines", "40", "--unit", "edri")
			journal, _ := exec.Command(words[0], words[1:]...).CombinedOutput() // an error shows in the text
			t.Logf("the node's log:\n%s", journal)
		}
		_ = container.Process.Signal(syscall.SIGTERM) // it may have ended
		if err := container.Wait(); t.Failed() {
			t.Logf("systemd-nspawn: %v\n%s", err, &complaints)
		}
	})
	for began := time.Now(); m.init == ""; time.Sleep(100 * time.Millisecond) {
		children := must(os.ReadFile(fmt.Sprintf("/proc/%d/task/%[1]d/children", container.Process.Pid)))
		for child := range strings.FieldsSeq(string(children)) {
			if name, _ := os.ReadFile("/proc/" + child + "/comm"); string(name) == "systemd\n" {
				m.init = child
			}
		}
		if time.Since(began) > 2*time.Minute {
			t.Fatal("the container did not start")
		}
	}
	m.run(t, `await 'systemctl is-active multi-user.target'`)
	return m
}

// enter returns the words that run a command on the machine.
func (m *machine) enter() []string {
	return []string{"nsenter", "--target", m.init, "--mount", "--uts", "--ipc", "--net", "--pid", "--root", "--wd",
		"env", "-i", "-C", "/tour", "PATH=/usr/local/bin:/usr/bin:/usr/sbin", "LANG=C.UTF-8"}
}

// run types a script as root.
func (m *machine) run(t *testing.T, script string) {
	t.Helper()
	run(t, "", script, m.enter()...)
}

// runTour types the tour as an ordinary user.
func (m *machine) runTour(t *testing.T) {
	t.Helper()
	run(t, "", tour(), append(m.enter(), "runuser", "--user", "person", "--")...)
}
