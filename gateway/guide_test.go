package gateway_test

import (
	"bufio"
	"context"
	"fmt"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/gateway"
	"github.com/edri-io/edri/integration/guide"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/server/servertest"
)

// fragments are the blocks of a page under docs, by "CHAPTER: LANGUAGE".
type fragments map[string]string

// readFragments returns the blocks of a page, except those in languages that other tests run.
func readFragments(t *testing.T, name string, skipped ...string) fragments {
	t.Helper()
	page, err := guide.Text("../docs/" + name)
	if err != nil {
		t.Fatal(err)
	}
	f, blocks := fragments{}, regexp.MustCompile("(?ms)^```(\\w*)\n(.*?)^```")
	for chapter := range strings.SplitSeq(string(page), "\n## ") {
		title, _, _ := strings.Cut(chapter, "\n")
		for _, block := range blocks.FindAllStringSubmatch(chapter, -1) {
			name := title + ": " + block[1]
			if f[name] != "" {
				t.Errorf("there are two fragments %q, and only one is tested", name)
			}
			if !slices.Contains(skipped, block[1]) {
				f[name] = block[2]
			}
		}
	}
	return f
}

// take removes a fragment and returns it.
func (f fragments) take(t *testing.T, name string) string {
	t.Helper()
	text, ok := f[name]
	if !ok {
		t.Fatalf("the guide has no fragment %q", name)
	}
	delete(f, name)
	return text
}

// Each fragment becomes a part of a site, and does as the guide says.
func TestFragmentsOfTheGuideWork(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	f, s := readFragments(t, "web/gateway.md", "sh", "nginx"), openShop(t)
	orders := &shop{cluster: s.cluster}
	orders.url, _ = openGateway(t, s.cluster, siteOf(t, map[string]string{
		"site.yaml":         f.take(t, "Routes: yaml") + f.take(t, "CORS and CSRF protection: yaml") + f.take(t, "Buckets: yaml"),
		"pages/orders.html": f.take(t, "Form fields and validation: html") + "{{range .orders}}<li>{{.Key}}{{end}}",
		"pages/order.html":  f.take(t, "Live pages: html"),
		"static/app.css":    "p {color: red}",
		"types.yaml": "set: shop\ntypes:\n" +
			"  order.place: {kind: request, data: {type: object, properties: {count: {type: integer}, items: {type: string}}}}",
	}))
	problem, script := f.take(t, "Form fields and validation: json"), f.take(t, "Event streams: js")
	prices, workers := f.take(t, "Live pages: yaml"), f.take(t, "Develop a site: yaml")
	guideSites(t, f)
	for name := range f {
		t.Errorf("no test uses the fragment %q", name)
	}
	for name, test := range map[string]func(*testing.T){
		"routes":  func(t *testing.T) { guideRoutes(t, orders) },
		"form":    func(t *testing.T) { guideForm(t, orders, problem) },
		"live":    func(t *testing.T) { guideLivePage(t, orders) },
		"script":  func(t *testing.T) { guideScript(t, s, script) },
		"changes": func(t *testing.T) { guideChanges(t, prices) },
		"workers": func(t *testing.T) { guideWorkers(t, workers) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t)
		})
	}
}

func guideRoutes(t *testing.T, s *shop) {
	placed := s.do(t, "POST", "/orders", "items=tea&count=3", browser...)
	placed.want(t, 303)
	id := placed.Header.Get("Edri-Request-Id")
	placed.wantHeader(t, "Location", "/orders/"+id)
	s.do(t, "GET", "/orders/"+id, "").want(t, 200)
	s.do(t, "GET", "/", "").want(t, 200, "<li>"+id)
	s.do(t, "POST", "/orders/"+id+"/seen", "").want(t, 202)
	s.do(t, "GET", "/assets/app.css", "").want(t, 200, "red")
	if b, err := s.cluster.BucketInfo(t.Context(), "carts", client.KeyReadOptions{}); err != nil || b.TTL != 7*24*time.Hour {
		t.Errorf("the bucket carts is %+v, %v", b, err)
	}
	for _, origin := range []string{"https://app.example.com", "http://localhost:5173"} {
		s.do(t, "GET", "/", "", "Origin", origin).wantHeader(t, "Access-Control-Allow-Origin", origin)
	}
}

func guideForm(t *testing.T, s *shop, problem string) {
	s.do(t, "GET", "/", "", browser...).want(t, 200, `method="post" action="/orders"`, `name="Idempotency-Key"`, `name="count"`)
	s.do(t, "POST", "/orders", "count=many", browser...).want(t, 422, `value="many"`, "<em>must be an integer</em>")
	s.do(t, "POST", "/orders", "items=unicorn&count=1", browser...).want(t, 409, "<strong>there are no unicorns</strong>")
	s.do(t, "POST", "/orders", "count=many").want(t, 422, strings.ReplaceAll(problem, "\n ", ""))
}

func guideLivePage(t *testing.T, s *shop) {
	s.put(t, "orders/8", `{"status":"placed"}`)
	s.do(t, "GET", "/orders/8", "").want(t, 200, `<p data-live="status">placed</p>`, "/_edri/edri.js")
	await := s.listen(t, "/orders/8")
	await("placed")
	s.put(t, "orders/8", `{"status":"packed"}`)
	await("packed")
}

// Node runs the script. Unlike a browser, it needs the site's URL.
func guideScript(t *testing.T, s *shop, script string) {
	const flag = "--experimental-eventsource"
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	if err := exec.CommandContext(ctx, "node", flag, "--version").Run(); err != nil {
		t.Skipf("needs Node 26 or later (%v): micromamba install nodejs", err)
	}
	node := exec.CommandContext(ctx, "node", flag, "--no-warnings", "-e", fmt.Sprintf(`
		globalThis.EventSource = class extends EventSource {
			constructor(path) { super(%q + path); this.addEventListener("open", () => console.log("open")) }
		};`, s.url)+script)
	node.Stderr = t.Output()
	output, err := node.StdoutPipe()
	if err == nil {
		err = node.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	defer func() { cancel(); _ = node.Wait() }() // it is killed
	for lines := bufio.NewScanner(output); lines.Scan(); {
		if lines.Text() == "open" {
			s.do(t, "POST", "/orders/7/seen", "by=ann").want(t, 202)
		}
		if strings.Contains(lines.Text(), "by: 'ann'") {
			return
		}
	}
	t.Error("the script did not print the event")
}

// The worker's answer has the number of the delivery, so each one differs.
func guideChanges(t *testing.T, site string) {
	s := develop(t, map[string]string{
		"site.yaml":         site + "workers: {clerk: {command: [sh, clerk.sh], types: [price.list]}}",
		"types.yaml":        "set: shop\ntypes: {price.list: {kind: request, recorded: false}}\n",
		"clerk.sh":          strings.Replace(clerk, "ANSWER", `list '"${id%%,*}"'`, 1),
		"pages/prices.html": `<p data-live="prices">{{block "prices" .}}{{.prices}}{{end}}</p>{{edri}}`,
	})
	s.doWhenReady(t, "GET", "/prices", "").want(t, 200, "list ")
	await := s.listen(t, "/prices")
	await("list ")
	s.put(t, "prices/tea", "2")
	await("list ")
	if _, err := s.cluster.Append(t.Context(), "sales", event.ExpectAny, event.Event{Source: "/shop", Type: "sale.began"}); err != nil {
		t.Fatal(err)
	}
	await("list ")
}

func guideWorkers(t *testing.T, site string) {
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skipf("needs Python (%v): apt-get install python3", err)
	}
	worker, err := os.ReadFile("../examples/workers/python/worker.py")
	if err != nil {
		t.Fatal(err)
	}
	s := develop(t, map[string]string{"site.yaml": site + "routes: {POST /: {request: order.place}}", "clerk.py": string(worker)})
	s.doWhenReady(t, "POST", "/", `{"total":10}`).want(t, 200, `"tax":`)
}

// siteOf writes files to a new folder.
func siteOf(t *testing.T, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		write(t, filepath.Join(dir, name), text)
	}
	return dir
}

// develop serves a site in development mode, on a cluster of its own.
func develop(t *testing.T, files map[string]string) *shop {
	t.Helper()
	c, err := client.New(client.Config{Servers: []string{servertest.Node(t, nil)}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	if _, err := c.EnsureBucket(t.Context(), "shop", client.BucketConfig{}); err != nil {
		t.Fatal(err)
	}
	h, err := gateway.Open(c, siteOf(t, files), gateway.Options{Develop: true})
	if err != nil {
		t.Fatal(err)
	}
	server := httptest.NewServer(h)
	var following sync.WaitGroup
	following.Go(func() { h.Follow(t.Context()) })
	t.Cleanup(func() { following.Wait(); h.Close(); server.Close() })
	return &shop{url: server.URL, cluster: c}
}

// doWhenReady repeats a request until the site's types and workers are there.
func (s *shop) doWhenReady(t *testing.T, method, path, body string) answer {
	t.Helper()
	for deadline := time.Now().Add(3 * time.Minute); ; time.Sleep(20 * time.Millisecond) {
		if a := s.do(t, method, path, body); a.StatusCode < 500 || time.Now().After(deadline) {
			return a
		}
	}
}

func (s *shop) put(t *testing.T, key, value string) {
	t.Helper()
	if _, err := s.cluster.Bucket("shop").Put(t.Context(), key, []byte(value), client.PutOptions{}); err != nil {
		t.Fatal(err)
	}
}
