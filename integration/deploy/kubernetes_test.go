//go:build linux

package deploy

import (
	"crypto/tls"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const (
	upgrade = "helm upgrade edri deploy/helm/edri --reset-then-reuse-values "
	settled = "kubectl rollout status statefulset/edri"
)

var pods = []string{"edri-0", "edri-1", "edri-2"}

func hostOf(pod string) string { return pod + ".edri-nodes." + namespace + ".svc.cluster.local" }

// site is a cluster of Kubernetes and the reader's terminal.
type site struct {
	*kubelet
	*shell
}

// newSite follows the guide up to the installation.
func newSite(t *testing.T) site {
	t.Helper()
	k := startKubelet(t)
	k.serveServices()
	s := site{k, newShell(t, k.image, k.play)}
	s.follow(t, "The image")
	s.follow(t, "Kubernetes")
	s.run(t, "kubectl label namespace shop pod-security.kubernetes.io/enforce=restricted")
	return s
}

func TestKubernetesChaptersRun(t *testing.T) {
	if !enterSandbox(t) {
		return
	}
	s := newSite(t)
	s.follow(t, "Install with edri certs")
	if log := s.run(t, "kubectl logs edri-0"); strings.Contains(log, "EDRI_") || s.pod("edri-0").starts.Load() != 1 {
		t.Error("the first start had a warning about a variable, or failed")
	}
	s.follow(t, "Connect")
	s.follow(t, "Scrape the metrics")
	s.checkMetrics(t)
	l := startLoad(t, filepath.Join(s.dir, "certs/admin"), "edri.shop.svc")

	s.run(t, "docker push registry.example.org/edri:1.0.0")
	s.restartsInTurn(t, func() { s.follow(t, "Upgrade") })
	l.goesOn(t)
	s.renews(t, func() { s.follow(t, "Renew certificates") })
	s.follow(t, "Replace a lost volume")
	l.goesOn(t)
	s.follow(t, "Change the number of nodes")
	l.stop(t)
	l.isStoredAt(t, hostOf("edri-0"), hostOf("edri-1"), hostOf("edri-2"))

	s.follow(t, "Back up")
	s.follow(t, "Restore from a backup file")
	l.isStoredAt(t, hostOf("edri-0"), hostOf("edri-1"), hostOf("edri-2"))
}

// The nodes have certificates from cert-manager, and another user than the image's.
func TestChartSurvivesWhatKubernetesDoes(t *testing.T) {
	if !enterSandbox(t) {
		return
	}
	s := newSite(t)
	s.issueCertificates()
	s.checkValues(t)
	install := s.chapter(t, "Install with cert-manager")
	install[0] += " --set podSecurityContext.runAsUser=1000680000,podSecurityContext.runAsGroup=0,podSecurityContext.fsGroup=1000680000"
	s.run(t, install...)
	s.follow(t, "Connect")
	s.run(t, slices.DeleteFunc(s.chapter(t, "Scrape the metrics"), func(c string) bool { return strings.Contains(c, " certs") })...)
	s.checkMetrics(t)
	l := startLoad(t, filepath.Join(s.dir, "certs/admin"), "edri.shop.svc")

	t.Log("cert-manager renews the certificates, with new keys")
	s.renews(t, func() { s.run(t, "kubectl delete secret edri-0-tls edri-1-tls edri-2-tls") })

	t.Log("a drain gets only one pod")
	eventually(t, func() error { return s.evict("edri-0") })
	if err := s.evict("edri-1"); err == nil || !strings.Contains(err.Error(), "disruption budget") {
		t.Fatalf("the second eviction: got %v, want a refusal", err)
	}
	s.waitForNew(t, "edri-0")

	t.Log("a bad setting stops the upgrade at the first pod")
	first, second, third := s.pod("edri-0"), s.pod("edri-1"), s.pod("edri-2")
	s.run(t, upgrade+"--set settings.log-level=loud", "until kubectl logs edri-2 | grep loud; do sleep 1; done")
	eventually(t, func() error { return holds(s.pod("edri-2").starts.Load() > 3, "edri-2 is restarted") })
	must(t, first.process.Load().Kill()) // an old pod still starts with the old settings
	eventually(t, func() error { return holds(first.starts.Load() == 2 && first.ready.Load(), "edri-0 is back") })
	l.goesOn(t)
	s.run(t, "helm rollback edri --wait", settled)
	if s.pod("edri-0") != first || s.pod("edri-1") != second || s.pod("edri-2") == third {
		t.Error("the upgrade did not stop at edri-2")
	}

	t.Log("another version of the chart, with labels, settings and secrets")
	s.restartsInTurn(t, func() {
		s.run(t, "kubectl create secret generic hooks --from-literal token=1234", "sed -i 's/^version: .*/version: 9.0.0+x/' deploy/helm/edri/Chart.yaml",
			upgrade+"--set podLabels.team=shop,settings.log-format=json,secrets=hooks --wait")
	})

	t.Log("all pods lose their machines, and return at new addresses")
	var old []*runningPod
	for _, name := range pods {
		p := s.pod(name)
		must(t, p.container.unplug())
		old = append(old, p)
	}
	s.run(t, "kubectl delete pod --all --wait=false")
	for _, p := range old {
		must(t, p.process.Load().Kill())
	}
	s.waitForNew(t, pods...)
	l.stop(t)

	t.Log("a new installation starts from the volumes")
	s.run(t, "helm uninstall edri --wait", "kubectl wait pod --all --for delete --timeout 5m", install[0])
	l.isStoredAt(t, hostOf("edri-0"), hostOf("edri-1"), hostOf("edri-2"))
}

func holds(condition bool, what string) error {
	if !condition {
		return fmt.Errorf("waited in vain until %s", what)
	}
	return nil
}

func (s site) evict(pod string) error {
	return s.call("POST", core+"/pods/"+pod+"/eviction", object{"apiVersion": "policy/v1", "kind": "Eviction", "metadata": object{"name": pod}}, nil)
}

// waitForNew waits until pods that were deleted have ready successors.
func (s site) waitForNew(t *testing.T, names ...string) {
	t.Helper()
	for _, name := range names {
		eventually(t, func() error {
			var now pod
			if err := s.call("GET", core+"/pods/"+name, nil, &now); err != nil {
				return err
			}
			p := s.pod(name)
			return holds(now.Metadata.DeletionTimestamp == "" && p.Metadata.UID == now.Metadata.UID && p.ready.Load(), name+" is ready again")
		})
	}
	s.run(t, settled)
}

// restartsInTurn checks that a change replaces all pods, each only while the others are ready.
func (s site) restartsInTurn(t *testing.T, change func()) {
	t.Helper()
	var old []*runningPod
	for _, name := range pods {
		old = append(old, s.pod(name))
	}
	change()
	for i, name := range pods {
		p := s.pod(name)
		if p == old[i] || !p.ready.Load() || p.starts.Load() != 1 {
			t.Fatalf("%s is old, is not ready, or has crashed", name)
		}
		if i > 0 && p.readyAt.Load() > old[i-1].deletedAt.Load() {
			t.Errorf("%s was stopped before %s was ready", pods[i-1], name)
		}
	}
}

// renews checks that every node shows another certificate after a change, without a restart, and sees no other node's key.
func (s site) renews(t *testing.T, change func()) {
	t.Helper()
	serial := func(p *runningPod) string {
		conn, err := tls.Dial("tcp", p.container.address+":7420", &tls.Config{InsecureSkipVerify: true})
		must(t, err)
		defer conn.Close()
		return conn.ConnectionState().PeerCertificates[0].SerialNumber.String()
	}
	before := map[*runningPod]string{}
	for _, name := range pods {
		before[s.pod(name)] = serial(s.pod(name))
	}
	change()
	for p, old := range before {
		eventually(t, func() error { return holds(serial(p) != old, p.Metadata.Name+" shows its new certificate") })
		if p.starts.Load() != 1 {
			t.Errorf("%s was restarted", p.Metadata.Name)
		}
		keys, err := output("find", p.container.root+"/etc", p.container.root+"/var", "-ignore_readdir_race", "-name", "*.key", "-printf", "%P ")
		if want := "edri/tls/" + p.Metadata.Name + "/node.key "; keys != want {
			t.Errorf("%s sees the keys %q, %v; want only %q", p.Metadata.Name, keys, err, want)
		}
	}
}

func (s site) checkMetrics(t *testing.T) {
	t.Helper()
	eventually(t, func() error {
		pages, err := s.scrape()
		if leaders := strings.Count(strings.Join(pages, ""), "\nedri_leader 1\n"); err != nil || len(pages) != 3 || leaders != 1 {
			return fmt.Errorf("scraped %d nodes and %d leaders, error %v", len(pages), leaders, err)
		}
		return nil
	})
}

// checkValues has the API server validate the objects for other values, and Helm refuse wrong values.
func (s site) checkValues(t *testing.T) {
	t.Helper()
	const template = "helm template --namespace shop "
	valid := func(args string) string {
		return template + args + " deploy/helm/edri | kubectl apply --dry-run=server --validate=strict --warnings-as-errors -f -"
	}
	refused := func(args, why string) string {
		return "(! " + template + args + " deploy/helm/edri) 2>&1 | grep '" + why + "'"
	}
	all, err := filepath.Abs("testdata/all.yaml")
	must(t, err)
	s.run(t, "helm lint --strict deploy/helm/edri",
		valid("edri --set nodes=1"),
		valid(strings.Repeat("x", 47)+" -f "+all),
		valid(strings.Repeat("x", 47)+" --set restore.enabled=true -f "+all),
		refused("edri --set restore.enabled=true", "archive.url"),
		refused("edri --set archive.secret=key", "secrets too"),
		template+"edri deploy/helm/edri -f "+all+" | (! grep cluster.local)",
		refused(strings.Repeat("x", 48), "fullnameOverride"),
		refused("edri --set nodes=2", "nodes"),
		refused("edri --set replicas=5", "replicas"),
		refused("edri --set settings.peers=a", "settings.peers"),
	)
}
