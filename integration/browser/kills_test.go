package browser

import (
	"bytes"
	"context"
	"image"
	"image/png"
	"io"
	"math/rand/v2"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/integration/guide"
	"github.com/edri-io/edri/integration/nginx"
)

// deployment is the shop as in production: three nodes, a gateway and a worker, each in its own process.
type deployment struct {
	*testing.T
	nodes           *cluster.Cluster
	gateway, worker *cluster.Process
	url             string // of the gateway
}

func deploy(t *testing.T) *deployment {
	t.Helper()
	dir := t.TempDir()
	nodes, err := cluster.Start(t.Context(), cluster.Config{Dir: dir, Binaries: programs})
	d := &deployment{T: t, nodes: nodes}
	d.must(err)
	t.Cleanup(func() { _ = nodes.Close() })
	d.must(nodes.WaitReady(t.Context()))
	address, err := cluster.FreeAddresses(1)
	d.must(err)
	env := []string{"EDRI_URL=" + strings.Join(nodes.URLs(), ","), "TMPDIR=" + dir}
	start := func(name, binary string, args ...string) *cluster.Process {
		p := cluster.NewProcess(name, filepath.Join(dir, name+".log"), filepath.Join(programs, binary), env, args...)
		d.must(p.Start())
		t.Cleanup(func() {
			_ = p.Kill() // it may have ended
			if log, _ := os.ReadFile(p.LogPath); t.Failed() {
				t.Logf("%s:\n%s", name, log)
			}
		})
		return p
	}
	if code, err := start("types", "edri", "types", "apply", "../../examples/shop/types.yaml").WaitExit(t.Context()); code != 0 || err != nil {
		t.Fatalf("apply the types: exit code %d, %v", code, err)
	}
	d.gateway, d.url = start("gateway", "edri", "gateway", "run", "../../examples/shop", "--listen", address[0]), "http://"+address[0]
	d.worker = start("worker", "shop")
	d.await("the shop takes orders", func() bool {
		answer, err := http.PostForm(d.url, url.Values{"name": {"the first"}, "item": {"tea"}})
		return err == nil && answer.Body.Close() == nil && answer.StatusCode == http.StatusOK
	})
	return d
}

func (d *deployment) must(err error) {
	d.Helper()
	if err != nil {
		d.Fatal(err)
	}
}

// await allows for elections, and for the time that the cluster gives a lost handler.
func (d *deployment) await(what string, holds func() bool) {
	d.Helper()
	awaitWithin(d.T, 2*time.Minute, what, holds)
}

func (d *deployment) restart(p *cluster.Process) {
	d.Helper()
	d.must(p.Kill())
	d.must(p.Start())
}

func (d *deployment) restartLeader() {
	d.Helper()
	ctx, cancel := context.WithTimeout(d.Context(), time.Minute)
	defer cancel()
	leader, err := d.nodes.Leader(ctx)
	d.must(err)
	d.restart(leader.Process)
	d.must(d.nodes.WaitReady(ctx))
}

func TestPhotoAndChatSurviveKills(t *testing.T) {
	t.Parallel()
	t.Run("directly", func(t *testing.T) {
		t.Parallel()
		tab := openBrowser(t)
		d := deploy(t)
		d.visit(tab, d.url+"/")
	})
	t.Run("through nginx", func(t *testing.T) {
		t.Parallel()
		nginx.Find(t)
		tab := openBrowser(t)
		d := deploy(t)
		manual, err := guide.Text("../../docs/web/sockets.md")
		d.must(err)
		directives := regexp.MustCompile("(?s)```nginx\n(.*?)```").FindSubmatch(manual)[1]
		d.visit(tab, nginx.Start(t, strings.ReplaceAll(string(directives), "http://127.0.0.1:8080", d.url))+"/shop/")
	})
}

func (d *deployment) visit(tab context.Context, home string) {
	tab, cancel := context.WithTimeout(context.WithoutCancel(tab), 8*time.Minute) // longer than other tests need
	defer cancel()
	order(d.T, &shop{url: home}, tab, chromedp.Click)
	page := awaitOrder(d.T, tab)
	d.awaitScript(tab)
	d.chat(tab)
	d.upload(tab, page)
}

// awaitScript waits until the order's page is loaded and its script has run.
func (d *deployment) awaitScript(tab context.Context) {
	d.Helper()
	d.await("the page is loaded", func() bool { return ask(d.T, tab, `globalThis.edri ? document.readyState : ""`) == "complete" })
}

const (
	conversation = `[...document.querySelectorAll("[role=log] p")].map((p) => p.textContent.trim() + "|").join("")`
	clerkSays    = "Thank you for asking, Ann. I know only about your tea: when it comes, and the photo on its cup. " +
		"You can reload this page while I am talking, and you will not miss a word.|"
)

// chat asks a question for each mishap, which happens when the answer has begun.
func (d *deployment) chat(tab context.Context) {
	want := ""
	for _, mishap := range []struct {
		name   string
		happen func()
	}{
		{"reload", func() { do(d.T, tab, chromedp.Reload()); d.awaitScript(tab) }},
		{"gateway and leader", func() { d.must(d.gateway.Kill()); d.restartLeader(); d.must(d.gateway.Start()) }},
		{"leader", d.restartLeader},
		{"worker", func() { d.restart(d.worker) }},
	} {
		want += mishap.name + "|"
		do(d.T, tab, chromedp.SendKeys(chromedp.CSS("#chat input"), mishap.name), chromedp.Click(chromedp.CSS("#chat button")))
		d.await("the answer begins", func() bool { return strings.HasPrefix(ask(d.T, tab, conversation), want+"Thank you") })
		mishap.happen()
		want += clerkSays
		got := ""
		d.await("the answer ends after the mishap "+mishap.name, func() bool {
			got = ask(d.T, tab, conversation)
			return len(got) >= len(want)
		})
		if got != want {
			d.Fatalf("the page shows\n%s\nwant\n%s", got, want)
		}
	}
}

// upload sends a photo. When its request is in the history, gateway, leader and worker are killed.
func (d *deployment) upload(tab context.Context, page string) {
	noise := image.NewGray(image.Rect(0, 0, 1600, 1200)) // more than nginx takes by default
	_, _ = rand.NewChaCha8([32]byte{}).Read(noise.Pix)
	var photo bytes.Buffer
	d.must((&png.Encoder{CompressionLevel: png.NoCompression}).Encode(&photo, noise))
	file := filepath.Join(d.TempDir(), `猫 "1".png`)
	d.must(os.WriteFile(file, photo.Bytes(), 0o600))
	requests := func() int {
		return count(d.T, d.nodes.URLs()[0]+"/v1/events?type=photo.store", `"sha256"`)
	}

	d.must(d.worker.Pause())
	do(d.T, tab, chromedp.SetUploadFiles(chromedp.CSS("#photo [type=file]"), []string{file}), chromedp.Click(chromedp.CSS("#photo button")))
	d.await("the request is made", func() bool { return requests() == 1 })
	d.must(d.gateway.Kill())
	d.restartLeader()
	d.restart(d.worker)
	d.must(d.gateway.Start())
	d.await("the page shows the photo", func() bool {
		shown, err := chromedp.Run(tab, chromedp.Evaluate[string](`document.querySelector("img")?.naturalWidth + document.querySelector("figcaption")?.textContent + ""`))
		return err == nil && shown == "1600"+filepath.Base(file) // the page is loaded again meanwhile
	})
	if n := requests(); n != 1 {
		d.Errorf("the upload made %d requests, want 1", n)
	}
	answer, err := http.Get(page + "/photo")
	d.must(err)
	defer answer.Body.Close()
	got, err := io.ReadAll(answer.Body)
	if d.must(err); !bytes.Equal(got, photo.Bytes()) {
		d.Errorf("the download has other bytes than the photo: %d, want %d", len(got), photo.Len())
	}
}
