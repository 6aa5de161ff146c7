//go:build linux

package deploy

import (
	"fmt"
	"slices"
	"testing"
)

// Kubernetes' own scheduler places the pods, on volumes that any machine can attach. No pod runs.
func TestADrainGivesNoMachineAMajority(t *testing.T) {
	if !enterSandbox(t) {
		return
	}
	newNetwork(t)
	c := startControlPlane(t)
	c.start("kube-scheduler --kubeconfig config --leader-elect=false --secure-port 0")
	for i := range 5 {
		must(t, c.call("POST", "/api/v1/persistentvolumes", object{
			"metadata": object{"name": fmt.Sprint("v", i)},
			"spec":     object{"capacity": object{"storage": "20Gi"}, "accessModes": []string{"ReadWriteOnce"}, "hostPath": object{"path": "/data"}},
		}, nil))
	}
	must(t, script("kubectl create namespace shop; kubectl config set-context --current --namespace shop"))
	install := func(values string) {
		must(t, script("helm upgrade --install edri %s/deploy/helm/edri --set %s", repository, values))
	}
	reinstall := func(values string) {
		must(t, script("helm uninstall edri; kubectl delete pod --all --force --grace-period 0"))
		install(values)
	}

	t.Log("one machine is enough to install and to upgrade")
	c.addMachine(t, "m0")
	install("nodes=3")
	c.placed(t, 3)
	install("nodes=3")
	generation, err := output("kubectl", "get", "statefulset", "edri", "-o", "jsonpath={.metadata.generation}")
	must(t, err)
	if generation != "1" {
		t.Errorf("an upgrade with the same values restarts the nodes: got generation %s, want 1", generation)
	}
	c.addMachine(t, "control")
	must(t, script("kubectl taint node control node-role.kubernetes.io/control-plane:NoSchedule"))
	install("nodes=5")
	c.placed(t, 5)

	t.Log("two machines beside the control plane are enough")
	c.addMachine(t, "m1")
	reinstall("nodes=3")
	c.expectFullest(t, 3, 2)

	c.addMachine(t, "m2")
	reinstall("nodes=5,machines=3")
	c.drain(t, 5, false)
	c.expectFullest(t, 5, 2)

	must(t, script("kubectl delete node control"))
	for _, tc := range []struct {
		values   string
		replaced bool
		fullest  int
	}{{"machines=3", false, 1}, {"machines=3", true, 1}, {"machines=1", false, 2}} {
		t.Log(tc.values)
		reinstall(tc.values)
		c.drain(t, 3, tc.replaced)
		c.expectFullest(t, 3, tc.fullest)
	}
}

func (c *controlPlane) addMachine(t *testing.T, name string) {
	t.Helper()
	room := object{"cpu": "8", "memory": "16Gi", "pods": "100"}
	must(t, c.call("POST", "/api/v1/nodes", object{
		"metadata": object{"name": name, "labels": object{"kubernetes.io/hostname": name}},
		"status":   object{"allocatable": room, "capacity": room},
	}, nil))
	must(t, script("kubectl taint node %s node.kubernetes.io/not-ready-", name))
}

// drain empties the first pod's machine, and brings it back when the scheduler has looked at each pod.
// Kubernetes does not list a replaced machine meanwhile.
func (c *controlPlane) drain(t *testing.T, pods int, replaced bool) {
	t.Helper()
	drained := c.placed(t, pods)[0]
	must(t, script("kubectl cordon %s; kubectl taint node %[1]s node.kubernetes.io/unschedulable:NoSchedule", drained))
	if replaced {
		must(t, script("kubectl delete node %s", drained))
	}
	must(t, script("kubectl delete pod --field-selector spec.nodeName=%s --force --grace-period 0", drained))
	eventually(t, func() error {
		return script(`[ "$(kubectl get pods -o json | grep -c '"PodScheduled"')" = %d ]`, pods)
	})
	if replaced {
		c.addMachine(t, drained)
	} else {
		must(t, script("kubectl taint node %s node.kubernetes.io/unschedulable-; kubectl uncordon %[1]s", drained))
	}
}

func (c *controlPlane) expectFullest(t *testing.T, pods, want int) {
	t.Helper()
	count, fullest := map[string]int{}, 0
	for _, machine := range c.placed(t, pods) {
		count[machine]++
		fullest = max(fullest, count[machine])
	}
	if fullest != want {
		t.Errorf("the machines have %v nodes, want %d on the fullest", count, want)
	}
}

// placed waits until all pods have machines, and returns these.
func (c *controlPlane) placed(t *testing.T, pods int) (machines []string) {
	t.Helper()
	eventually(t, func() error {
		machines = nil
		for _, p := range list[pod](c, core+"/pods") {
			machines = append(machines, p.Spec.NodeName)
		}
		return holds(len(machines) == pods && !slices.Contains(machines, ""), "all pods have machines")
	})
	return machines
}
