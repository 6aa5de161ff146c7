package gateway_test

import (
	"context"
	"errors"
	"io"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/gateway"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/workflows"
)

const outputSite = `name: chat
routes:
  GET /chats/{id}/output: {output: "{id}"}
  GET /chats/{id}/events: {events: "output/{id}"}
`

func TestABrowserReadsAndResumesOutput(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	c, dir := openShop(t).cluster, t.TempDir()
	check(os.WriteFile(filepath.Join(dir, "site.yaml"), []byte(outputSite), 0o600))
	h, err := gateway.Open(c, dir, gateway.Options{})
	check(err)
	serving := httptest.NewServer(h)
	defer serving.Close()
	defer h.Close()
	s := &shop{url: serving.URL}

	seen, see := context.WithCancel(t.Context())
	defer see()
	answer := workflows.NewStep("answer", func(ctx context.Context, _ any) (any, error) {
		if workflows.Attempt(ctx) > 1 {
			return nil, workflows.Output(ctx, "second")
		}
		_ = workflows.Output(ctx, "first")
		<-seen.Done()
		return nil, errors.New("the model hung up")
	}, workflows.StepOptions{Retry: workflows.Retry{Initial: time.Millisecond}})
	chat := workflows.Define("chat", 1, answer.Do)
	_, err = chat.Start(t.Context(), c, nil, workflows.StartOptions{ID: "c"})
	check(err)
	await := s.listen(t, "/chats/c/output")
	runner, err := workflows.NewRunner(workflows.Config{}, chat)
	check(err)
	var worker sync.WaitGroup
	worker.Go(func() { _ = runner.Run(t.Context(), c) })
	t.Cleanup(worker.Wait)

	await(`"items":["first"],"replaces":true`)
	position := ""
	for part, err := range c.StoredOutput(t.Context(), client.RunID{ID: "c"}, "") {
		check(err)
		position = part.Position
	}
	see()
	await(`"items":["second"],"replaces":true`)
	await(`"done":true`)
	await("data: ended")

	expect := func(id, last, want, unwanted string) {
		t.Helper()
		body, err := io.ReadAll(s.openStream(t, "/chats/"+id+"/output", "Last-Event-ID", last))
		check(err)
		if got := string(body); !strings.Contains(got, want) || strings.Contains(got, unwanted) {
			t.Errorf("after %q: want %q and no %q in:\n%s", last, want, unwanted, got)
		}
	}
	expect("c", position, "second", "first")
	expect("c", position+"0", "event: reset\nid:\ndata: compacted\n\nid: "+position+"\n", "not_found")
	expect("unknown", "", "event: end\ndata: not_found", "reset")

	s.listen(t, "/chats/c/events?last=start")(`"first"`)
	check(c.PurgeStream(t.Context(), "output/c", 2))
	s.listen(t, "/chats/c/events?last=start")(`"second"`)
	expect("c", position, "event: reset", "first")

	_, err = chat.Start(t.Context(), c, nil, workflows.StartOptions{ID: "c", Delay: time.Hour})
	check(err)
	check(c.TerminateRun(t.Context(), client.RunID{ID: "c"}, ""))
	expect("c", "", "data: ended", "second")
}
