//go:build linux

package deploy

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestOwnKeyOnlyHidesOtherKeysFromAPod(t *testing.T) {
	if !enterSandbox(t) {
		return
	}
	s := newSite(t)
	for _, command := range s.chapter(t, "Install with edri certs") {
		command = strings.ReplaceAll(command, "helm install ", "helm install --set ownKeyOnly=true ")
		s.run(t, strings.ReplaceAll(command, "/etc/edri/tls/edri-0", "/etc/edri/tls"))
	}
	s.run(t, settled, "until kubectl exec edri-0 -- edri cluster status --check --tls /etc/edri/tls; do sleep 1; done")
	for _, name := range pods {
		p := s.pod(name)
		if n := len(p.Spec.InitContainers) + len(p.Spec.Containers); n != 1 {
			t.Errorf("%s has %d containers, want only the node", name, n)
		}
		own, err := os.ReadFile(filepath.Join(s.dir, "certs", name, "node.key"))
		must(t, err)
		root := p.container.root
		keys, err := output("find", root, "-ignore_readdir_race", "(", "-path", root+"/proc", "-o", "-path", root+"/dev", ")", "-prune",
			"-o", "-name", "*.key", "-exec", "cat", "{}", "+")
		must(t, err)
		if keys != string(own) {
			t.Errorf("%s sees %d keys, want its own and no other", name, strings.Count(keys, "BEGIN"))
		}
	}
}
