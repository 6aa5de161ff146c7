package gateway_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/gateway"
	"github.com/edri-io/edri/internal/base/slow"
)

const libraries = "../bin/.senders"

// delivery is a webhook for testdata/sign.mjs.
type delivery struct {
	Sender string `json:"sender"`
	Secret string `json:"secret"`
	ID     string `json:"id"`
	Body   string `json:"body"`
	Age    int    `json:"age"` // in seconds
	status int
}

func signed(t *testing.T, deliveries []delivery) (headers [][]string) {
	t.Helper()
	script, err := os.ReadFile("testdata/sign.mjs")
	if err != nil {
		t.Fatal(err)
	}
	input, err := json.Marshal(deliveries)
	if err != nil {
		t.Fatal(err)
	}
	node := exec.CommandContext(t.Context(), "node", "--input-type=module", "--eval", string(script))
	node.Dir, node.Stdin, node.Stderr = libraries, bytes.NewReader(input), t.Output()
	output, err := node.Output()
	if err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(output, &headers); err != nil {
		t.Fatal(err)
	}
	return headers
}

// payloads returns bodies that an encoder would change. EDRI_WEBHOOK_PAYLOADS may name a folder with more:
// files *.ndjson with one CloudEvent on each line.
func payloads(t *testing.T) []string {
	t.Helper()
	all := []string{`{"zen": "Köln <&> 😀", "action": "opened"}`, "{\r\n\t\"b\": 1.50e3, \"a\": 12345678901234567890, \"a\": \"\\/\\u00e4\"\r\n}\n", "[]"}
	dir := os.Getenv("EDRI_WEBHOOK_PAYLOADS")
	if dir == "" {
		return all
	}
	files, err := filepath.Glob(filepath.Join(dir, "*.ndjson"))
	if err != nil || len(files) == 0 {
		t.Fatalf("%s has no payloads: %v", dir, err)
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for line := range bytes.Lines(text) {
			var e struct{ Data json.RawMessage }
			if err := json.Unmarshal(line, &e); err != nil {
				t.Fatal(err)
			}
			all = append(all, string(e.Data))
		}
	}
	return all
}

func TestWebhooksOfTheSendersLibrariesAreStoredOnceWithTheirBytes(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	const secret = "whsec_dGhlIGtleSBvZiB0aGlzIHRlc3QsIDMyIGJ5dGVzISE="
	if _, err := os.Stat(libraries + "/node_modules"); err != nil {
		t.Skip("needs the senders' libraries: run make senders")
	}
	site, want := "name: shop\ndocs: true\nroutes:\n", map[string][]string{}
	var deliveries []delivery
	for _, sender := range []string{"github", "stripe", "standard"} {
		site += fmt.Sprintf("  POST /%s: {webhook: %[1]s, secret: key}\n", sender)
		deliveries = append(deliveries, delivery{sender, "whsec_b3RoZXI=", "forged", `{"id": "forged"}`, 0, http.StatusUnauthorized})
		if sender != "github" {
			deliveries = append(deliveries, delivery{sender, secret, "old", `{"id": "old"}`, 600, http.StatusUnauthorized})
		}
		for i, body := range payloads(t) {
			id := fmt.Sprint("evt_", i)
			if sender == "stripe" {
				body = fmt.Sprintf("{\n  \"data\": {\"object\": %s},\n  \"id\": %q,\n  \"type\": \"invoice.paid\"\n}", body, id)
			}
			want[sender] = append(want[sender], id+" "+body)
			deliveries = append(deliveries, delivery{sender, secret, id, body, 10, http.StatusAccepted}, delivery{sender, secret, id, body, 0, http.StatusAccepted})
		}
	}
	g := openSite(t, gateway.Options{Secrets: siteOf(t, map[string]string{"key": secret + "\n"})}, map[string]string{"site.yaml": site})
	for i, headers := range signed(t, deliveries) {
		d := deliveries[i]
		g.do(t, "POST", "/"+d.Sender, d.Body+" ", headers...).want(t, http.StatusUnauthorized)
		g.do(t, "POST", "/"+d.Sender, d.Body, headers...).want(t, d.status)
	}
	g.do(t, "GET", "/_edri/openapi.json", "").want(t, 200, "a signed webhook (stripe)")
	for sender := range want {
		var got []string
		for e, err := range g.cluster.Read(t.Context(), client.Query{Stream: sender, Consistency: client.Linearizable}) {
			if err != nil {
				t.Fatal(err)
			}
			got = append(got, e.ID+" "+string(e.Data))
		}
		if !slices.Equal(got, want[sender]) {
			t.Errorf("%s: got %.100q, want %.100q", sender, got, want[sender])
		}
		t.Logf("%s: %d events", sender, len(got))
	}
}
