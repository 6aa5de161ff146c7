package harness

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

var Machines = []string{"n1", "n2", "n3"}

// OnHost returns the command that types another one on a host.
func OnHost(host, command string) string {
	return fmt.Sprintf("on %s '%s'", host, strings.ReplaceAll(command, "'", `'\''`))
}

// SettingsOf gives n1's flags or file the name and the addresses of a host.
func SettingsOf(host, text string) string {
	address := "10.0.0." + strings.TrimPrefix(host, "n")
	return strings.NewReplacer("node-id n1", "node-id "+host, "node-id: n1", "node-id: "+host,
		"listen 10.0.0.1", "listen "+address, "listen: 10.0.0.1", "listen: "+address).Replace(text)
}

// NewMachines returns a shell in namespaces of its own, for testdata/machines.sh. Each host has its
// form of n1's configuration file.
func NewMachines(t *testing.T, config string) *Shell {
	t.Helper()
	s := NewShell(t)
	s.under = []string{"unshare", "--map-root-user", "--net", "--mount"}
	const probe = "mount -t tmpfs tmpfs /run && ip netns add n1 && ip link add lan type bridge && ip link add n1 type veth peer name eth0 netns n1"
	if out, err := exec.CommandContext(t.Context(), s.under[0], append(s.under[1:], "sh", "-c", probe)...).CombinedOutput(); err != nil {
		t.Skipf("hosts need Linux with user namespaces, unshare and ip (apt-get install iproute2): %v: %s", err, out)
	}
	unit, err := filepath.Abs(SystemdUnit)
	Must(t, err)
	s.Setenv("UNIT", unit)
	s.Setenv("NO_PROXY", "*")
	s.Setenv("no_proxy", "*")
	for _, host := range Machines {
		s.Write(t, host+".yaml", SettingsOf(host, config))
	}
	return s
}

// RunOnMachines makes the hosts and types the commands.
func (s *Shell) RunOnMachines(t *testing.T, commands []string) {
	t.Helper()
	setup, err := filepath.Abs("testdata/machines.sh")
	Must(t, err)
	s.Run(t, append([]string{". '" + setup + "'", "for n in n1 n2 n3; do mv $n.yaml hosts/$n/etc/edri.yaml; done"}, commands...))
	if t.Failed() {
		for _, host := range Machines {
			t.Logf("end of the log of %s:\n%s", host, Tail(filepath.Join(s.Dir, "hosts", host, "home", "node.log")))
		}
	}
}
