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
	room := object{"cpu": "8", "memory": "16Gi", "pods": "100"}
	for i := range 3 {
		name := fmt.Sprint("m", i)
		must(t, c.call("POST", "/api/v1/nodes", object{
			"metadata": object{"name": name, "labels": object{"kubernetes.io/hostname": name}},
			"status":   object{"allocatable": room, "capacity": room},
		}, nil))
		must(t, script("kubectl taint node %s node.kubernetes.io/not-ready-", name))
	}
	for i := range 5 {
		must(t, c.call("POST", "/api/v1/persistentvolumes", object{
			"metadata": object{"name": fmt.Sprint("v", i)},
			"spec":     object{"capacity": object{"storage": "20Gi"}, "accessModes": []string{"ReadWriteOnce"}, "hostPath": object{"path": "/data"}},
		}, nil))
	}
	must(t, script("kubectl create namespace shop; kubectl config set-context --current --namespace shop"))
	for _, tc := range []struct {
		values       string
		nodes, crowd int
	}{{"nodes=3", 3, 1}, {"nodes=3,machines=1", 3, 2}, {"nodes=5", 5, 2}} {
		must(t, script("helm install edri %s/deploy/helm/edri --set %s", repository, tc.values))
		drained := c.placed(t, tc.nodes)[0]
		must(t, script(`kubectl cordon %s; kubectl taint node %[1]s node.kubernetes.io/unschedulable:NoSchedule
			kubectl delete pod --field-selector spec.nodeName=%[1]s --force --grace-period 0`, drained))
		eventually(t, func() error { // the scheduler has looked at each pod
			return script(`[ "$(kubectl get pods -o json | grep -c '"PodScheduled"')" = %d ]`, tc.nodes)
		})
		must(t, script("kubectl taint node %s node.kubernetes.io/unschedulable-; kubectl uncordon %[1]s", drained))
		count, crowd := map[string]int{}, 0
		for _, machine := range c.placed(t, tc.nodes) {
			count[machine]++
			crowd = max(crowd, count[machine])
		}
		if crowd != tc.crowd {
			t.Errorf("%s: the machines have %v nodes, want %d on the fullest", tc.values, count, tc.crowd)
		}
		must(t, script("helm uninstall edri; kubectl delete pod --all --force --grace-period 0"))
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
