//go:build linux

package deploy

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

const (
	apiServer = "https://127.0.0.1:6443"
	apiToken  = "test"
	namespace = "shop" // as in the guide
	machine   = "machine"

	core = "/api/v1/namespaces/" + namespace
)

// controlPlane is etcd, the API server and the controllers of Kubernetes.
type controlPlane struct {
	http  *http.Client
	start func(line string) // another program, in the folder of the file config
}

// startControlPlane also sets KUBECONFIG, and installs the schemas of cert-manager and of the ServiceMonitor.
func startControlPlane(t *testing.T) *controlPlane {
	t.Helper()
	dir := scratch(t)
	t.Setenv("KUBECONFIG", dir+"/config")
	t.Setenv("KUBECACHEDIR", dir+"/cache")
	must(t, script(`cd %s; echo %s,admin,1,system:masters >tokens
		openssl req -x509 -newkey rsa:2048 -nodes -keyout key -out crt -subj /CN=api -addext subjectAltName=IP:127.0.0.1
		kubectl config set-cluster test --server %s --certificate-authority crt
		kubectl config set-credentials admin --token %[2]s
		kubectl config set-context test --cluster test --user admin; kubectl config use-context test`, dir, apiToken, apiServer))
	start := func(line string) { // the program ends with the sandbox
		words := strings.Fields(line)
		log, err := os.Create(filepath.Join(dir, words[0]+".log"))
		must(t, err)
		cmd := exec.Command(words[0], words[1:]...)
		cmd.Dir, cmd.Stdout, cmd.Stderr = dir, log, log
		must(t, cmd.Start())
		go func() { panic(fmt.Sprintf("%s has ended: %v\n%s", words[0], cmd.Wait(), tail(log.Name()))) }()
	}
	start("etcd --data-dir etcd --listen-client-urls http://127.0.0.1:2379 --advertise-client-urls http://127.0.0.1:2379 --listen-peer-urls http://127.0.0.1:2380")
	start(`kube-apiserver --etcd-servers http://127.0.0.1:2379 --advertise-address ` + gateway + ` --service-cluster-ip-range 10.96.0.0/24
		--tls-cert-file crt --tls-private-key-file key --token-auth-file tokens --watch-cache=false
		--service-account-key-file key --service-account-signing-key-file key --service-account-issuer test`)
	certificate, err := os.ReadFile(dir + "/crt")
	must(t, err)
	trusted := x509.NewCertPool()
	trusted.AppendCertsFromPEM(certificate)
	c := &controlPlane{&http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: trusted}, ForceAttemptHTTP2: true}}, start}
	eventually(t, func() error { return c.call("GET", "/readyz", nil, nil) })
	must(t, script("kubectl create -f %s/crds; kubectl wait crd --all --for condition=Established --timeout 5m", os.Getenv(toolsEnv)))
	must(t, c.call("POST", "/api/v1/nodes", object{"metadata": object{"name": machine}}, nil))
	start(`kube-controller-manager --kubeconfig config --leader-elect=false --secure-port 0
		--controllers statefulset,job,disruption,endpointslice,garbagecollector,serviceaccount,pvc-protection,persistentvolume-binder`)
	return c
}

type object = map[string]any

type metadata struct {
	Name, UID                  string
	Annotations                map[string]string
	DeletionTimestamp          string
	DeletionGracePeriodSeconds int
}

// call sends a request to the API server. in and out may be nil.
func (c *controlPlane) call(method, path string, in, out any) error {
	body, err := json.Marshal(in)
	if err != nil {
		return err
	}
	request, err := http.NewRequest(method, apiServer+path, bytes.NewReader(body))
	if err != nil {
		return err
	}
	request.Header.Set("Authorization", "Bearer "+apiToken)
	if method == "PATCH" {
		request.Header.Set("Content-Type", "application/merge-patch+json")
	}
	response, err := c.http.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	switch {
	case response.StatusCode >= 300:
		return fmt.Errorf("%s %s: %s: %s", method, path, response.Status, text)
	case err != nil || out == nil:
		return err
	}
	return json.Unmarshal(text, out)
}

// list returns the objects at a path. After an error, the caller finds them in its next round.
func list[T any](c *controlPlane, path string) []T {
	var found struct{ Items []T }
	_ = c.call("GET", path, nil, &found)
	return found.Items
}

func (c *controlPlane) secret(name string) (map[string][]byte, error) {
	var secret struct{ Data map[string][]byte }
	err := c.call("GET", core+"/secrets/"+name, nil, &secret)
	return secret.Data, err
}
