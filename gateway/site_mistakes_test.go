package gateway_test

import (
	"context"
	"errors"
	"io"
	"net/http"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/gateway"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/server/servertest"
)

// clerk is a worker in shell that answers all requests with one text.
const clerk = `
echo '{"hello":{"protocol":1}}'
while read -r line; do
  case "$line" in '{"deliver":'*)
    id=${line#*'"id":'}
    echo '{"ack":{"id":'"${id%%,*}"',"respond":{"datacontenttype":"application/json","data":"ANSWER"}}}'
  esac
done
`

// Who writes a site sees its mistakes in the browser, and its types and workers follow each change.
func TestASiteIsDeveloped(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	dir := t.TempDir()
	write(t, filepath.Join(dir, "site.yaml"), `
workers: {clerk: {command: [sh, clerk.sh], types: [asked]}}
routes: {GET /: {page: a.html, with: {answer: request asked}}}`)
	write(t, filepath.Join(dir, "pages/a.html"), "The answer is {{.answer}}.")
	write(t, filepath.Join(dir, "types.yaml"), "set: shop\ntypes: {asked: {kind: request, recorded: maybe}}")
	write(t, filepath.Join(dir, "clerk.sh"), strings.Replace(clerk, "ANSWER", "one", 1))
	c, err := client.New(client.Config{Servers: []string{servertest.Node(t, nil)}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	urls := make(chan string, 1)
	var serving sync.WaitGroup
	serving.Go(func() {
		err := gateway.Service{Dir: dir, Listen: "127.0.0.1:0", Options: gateway.Options{Develop: true}, Ready: func(_ *gateway.Handler, url string) error {
			urls <- url
			return nil
		}}.Serve(ctx, c)
		if !errors.Is(err, context.Canceled) {
			t.Errorf("serve: %v", err)
		}
	})
	t.Cleanup(func() { cancel(); serving.Wait() })
	url := <-urls
	shows := func(want string) {
		t.Helper()
		got := ""
		for ctx.Err() == nil {
			r, err := http.Get(url)
			if err != nil {
				t.Fatal(err)
			}
			text, err := io.ReadAll(r.Body)
			_ = r.Body.Close()
			if got = string(text); err == nil && strings.Contains(got, want) {
				return
			}
			time.Sleep(20 * time.Millisecond)
		}
		t.Fatalf("got %q to the end, want %q", got, want)
	}
	shows("/types/asked/recorded")
	write(t, filepath.Join(dir, "types.yaml"), "set: shop\ntypes: {asked: {kind: request, recorded: false}}")
	shows("The answer is one.")
	write(t, filepath.Join(dir, "clerk.sh"), strings.Replace(clerk, "ANSWER", "two", 1))
	shows("The answer is two.")
	write(t, filepath.Join(dir, "site.yaml"), "routes:\n  GET /: {page: none.html}")
	shows("site.yaml:2")
}
