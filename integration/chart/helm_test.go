package chart

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/edri-io/edri/integration/outside"
	"github.com/edri-io/edri/internal/base/slow"
	_ "github.com/edri-io/edri/internal/base/uncached"
)

// installation is what Kubernetes has before Helm runs.
type installation struct {
	pod      string   // JSON members of the StatefulSet's pod; empty: nothing is installed
	machines []string // of the pods
	copiers  []string // the JSON state of each pod's first container
}

// serve answers the chart's lookups.
func (in installation) serve(t *testing.T) (url string) {
	answers := map[string]string{
		"/version":        `{"major": "1", "minor": "34", "gitVersion": "v1.34.0"}`,
		"/api":            `{"versions": ["v1"]}`,
		"/apis":           `{"groups": [` + group("apps") + "," + group("policy") + `]}`,
		"/api/v1":         resources("v1", "Pod", "Service"),
		"/apis/apps/v1":   resources("apps/v1", "StatefulSet"),
		"/apis/policy/v1": resources("policy/v1", "PodDisruptionBudget"),
	}
	if in.pod != "" {
		answers["/apis/apps/v1/namespaces/shop/statefulsets/edri"] = fmt.Sprintf(
			`{"apiVersion": "apps/v1", "kind": "StatefulSet", "spec": {"replicas": 3, "template": {"spec": {%s}}}}`, in.pod)
	}
	for i, machine := range in.machines {
		status := ""
		if i < len(in.copiers) {
			status = fmt.Sprintf(`"initContainerStatuses": [{"name": "copy", "state": %s}]`, in.copiers[i])
		}
		answers[fmt.Sprint("/api/v1/namespaces/shop/pods/edri-", i)] = fmt.Sprintf(
			`{"apiVersion": "v1", "kind": "Pod", "spec": {"nodeName": %q, %s}, "status": {%s}}`, machine, in.pod, status)
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		answer, found := answers[r.URL.Path]
		if !found {
			http.NotFound(w, r)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprint(w, answer)
	}))
	t.Cleanup(server.Close)
	return server.URL
}

func group(name string) string {
	return fmt.Sprintf(`{"name": %q, "versions": [{"groupVersion": "%[1]s/v1", "version": "v1"}]}`, name)
}

func resources(groupVersion string, kinds ...string) string {
	var list []string
	for _, kind := range kinds {
		list = append(list, fmt.Sprintf(`{"name": "%ss", "kind": %q, "namespaced": true}`, strings.ToLower(kind), kind))
	}
	return fmt.Sprintf(`{"groupVersion": %q, "resources": [%s]}`, groupVersion, strings.Join(list, ","))
}

type pod struct {
	Spread         []spread    `yaml:"topologySpreadConstraints"`
	InitContainers []container `yaml:"initContainers"`
	Containers     []container
}

type spread struct {
	MinDomains int    `yaml:"minDomains"`
	Taints     string `yaml:"nodeTaintsPolicy"`
}

type container struct {
	Mounts []mount `yaml:"volumeMounts"`
}

type mount struct {
	Name string
	Path string `yaml:"mountPath"`
}

// render returns the nodes' pod.
func (in installation) render(t *testing.T, values string) pod {
	t.Helper()
	var set struct {
		Spec struct{ Template struct{ Spec pod } }
	}
	in.template(t, "statefulset.yaml", values, &set)
	return set.Spec.Template.Spec
}

// notes returns the text that Helm prints at the end.
func (in installation) notes(t *testing.T, values string) string {
	t.Helper()
	var wrapper struct{ Notes string }
	in.template(t, "notes.yaml", values, &wrapper)
	return wrapper.Notes
}

// notesWrapper is needed because helm template prints only objects.
const notesWrapper = `apiVersion: v1
kind: Service
metadata: {name: notes}
notes: {{ include "edri/templates/NOTES.txt" . | quote }}`

func (in installation) template(t *testing.T, file, values string, result any) {
	t.Helper()
	slow.Test(t)
	helm := outside.Program(t, "helm")
	home := t.TempDir()
	chart := filepath.Join(home, "edri")
	if err := os.CopyFS(chart, os.DirFS("../../deploy/helm/edri")); err != nil { // so go test sees a change
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(chart, "templates", "notes.yaml"), []byte(notesWrapper), 0o600); err != nil {
		t.Fatal(err)
	}
	var problems strings.Builder
	cmd := exec.CommandContext(t.Context(), helm, "template", "edri", chart, "--namespace=shop", "--set="+values,
		"--dry-run=server", "--take-ownership", "--disable-openapi-validation", "--kube-apiserver="+in.serve(t), "--show-only=templates/"+file)
	cmd.Env, cmd.Stderr = []string{"HOME=" + home}, &problems
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%v\n%s", err, &problems)
	}
	if err := yaml.Unmarshal(out, result); err != nil {
		t.Fatal(err)
	}
}
