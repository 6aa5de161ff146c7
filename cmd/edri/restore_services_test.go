package main

import (
	"context"
	"errors"
	"fmt"
	"html"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"sync"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/gateway"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/worker/foreign"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/schema"
	"github.com/edri-io/edri/server/console"
)

// submit sends a form to a handler.
func submit(h http.Handler, method, path, form string, cookies ...*http.Cookie) *httptest.ResponseRecorder {
	request := httptest.NewRequest(method, "http://127.0.0.1"+path, strings.NewReader(form))
	request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	for _, cookie := range cookies {
		request.AddCookie(cookie)
	}
	w := httptest.NewRecorder()
	h.ServeHTTP(w, request)
	return w
}

func TestAGatewayChangesAPasswordAfterARestore(t *testing.T) {
	slow.Test(t)
	r, dir := newRestorable(t), t.TempDir()
	const definition = "accounts: {bucket: people}\nroutes: {POST /signup: {account: signup, open: true}, POST /password: {account: password}}"
	if err := os.WriteFile(filepath.Join(dir, "site.yaml"), []byte(definition), 0o600); err != nil {
		t.Fatal(err)
	}
	site := sure(gateway.Open(r.client(io.Discard), dir, gateway.Options{}))
	defer site.Close()
	session := submit(site, http.MethodPost, "/signup", "name=ann&password=the+first+secret").Result().Cookies()
	r.restore(r.backup())
	if w := submit(site, http.MethodPost, "/password", "old=the+first+secret&password=the+second+secret", session...); w.Code >= 400 {
		t.Errorf("got status %d: %s", w.Code, w.Body)
	}
}

func TestTheConsoleRefusesOnlyAPageFromBeforeARestore(t *testing.T) {
	slow.Test(t)
	r := newRestorable(t)
	pages := console.New(console.Config{Client: r.client(io.Discard)})
	// dialog opens the key's dialog for an action, and returns the arguments that the dialog would post.
	dialog := func(action string) string {
		argsIn := func(path string) string {
			page := submit(pages, http.MethodGet, path, "").Body.String()
			return html.UnescapeString(regexp.MustCompile(`"` + action + `" data-args="([^"]*)"`).FindStringSubmatch(page)[1])
		}
		return argsIn("/console/do/" + action + "?" + argsIn("/console/key?key=lamp"))
	}
	backup := r.backup()
	r.says(exitOK, "kv put lamp 1")
	stale := map[string]string{"key.put": dialog("key.put"), "key.delete": dialog("key.delete")}
	r.restore(backup)
	r.says(exitOK, "kv put lamp 2")
	for _, action := range []string{"key.put", "key.delete"} {
		path, current := "/console/do/"+action, dialog(action)
		if w := submit(pages, http.MethodPost, path, stale[action]+"&value=3&once=old-"+action); !strings.Contains(w.Body.String(), "reload the page") {
			t.Errorf("%s on the old page: got status %d: %s", action, w.Code, w.Body)
		}
		if w := submit(pages, http.MethodPost, path, current+"&value=4&once=new-"+action); w.Code != http.StatusOK {
			t.Errorf("%s on a new page: got status %d: %s", action, w.Code, w.Body)
		}
	}
}

func TestAHostLeavesTheCheckOfRevisionsAfterARestoreToItsWorker(t *testing.T) {
	slow.Test(t)
	r, ctx := newRestorable(t), t.Context()
	const talk = schema.Tunnel[string, string]("talk")
	r.says(exitOK, "subscriptions create billing --from now --type talk --type go")
	r.says(exitOK, "events append --type opened --stream account")
	c := r.client(io.Discard)
	sure(c.Epoch(ctx))
	r.restore(r.backup())
	book := func(typ string, revision event.Expected) managers.Effects {
		return managers.Effects{Appends: []managers.Append{{Stream: "account", Expected: revision, Event: event.Event{Type: typ}}}}
	}
	m := sure(managers.New("billing", managers.Config{Existing: true, Logger: slog.New(slog.DiscardHandler)}))
	managers.HandleTunnel(m, talk, func(_ context.Context, t *managers.Tunnel[string, string]) error { return t.Commit(book("talked", 1)) })
	managers.Handle(m, "go", func(context.Context, int) (managers.Effects, error) { return book("handled", 2), nil })
	var working sync.WaitGroup
	t.Cleanup(working.Wait)
	working.Go(func() { _ = m.Run(foreign.WithGate(ctx, new(foreign.Gate)), c) })

	caller := sure(client.OpenTunnel(ctx, r.client(io.Discard), talk, "", client.TunnelOptions{Kept: true}))
	if err := errors.Join(caller.Wait(), caller.Close()); err != nil {
		t.Fatal(err)
	}
	r.says(exitOK, "events append --type go --stream go --data 1")
	r.awaits(exitOK, "events query --stream account", "talked", "handled")
}

// advancer is a process worker that moves the key lamp on. It reads the key with a get only in a second attempt, and
// otherwise expects the revision in $CACHED.
const advancer = `
echo '{"hello":{"protocol":1,"tunnels":1}}'
while read -r line; do
	case "$line" in
	*'"deliver":'*) ;;
	*'"stop"'*) exit 0 ;;
	*) continue ;;
	esac
	id=${line#*\"deliver\":\{\"id\":} id=${id%%[!0-9]*}
	attempt=${line#*\"attempt\":} attempt=${attempt%%[!0-9]*}
	revision=$CACHED
	if [ "$attempt" -gt 1 ]; then
		echo '{"get":{"id":1,"key":"lamp"}}'
		until case "$line" in '{"value":'*) ;; *) false ;; esac; do read -r line || exit 0; done
		revision=${line#*\"revision\":\"} revision=${revision%%\"*}
	fi
	echo "{\"ack\":{\"id\":$id,\"put\":[{\"key\":\"lamp\",\"value\":\"attempt $attempt\",\"expected\":\"$revision\"}]}}"
done
`

func TestAfterARestoreTheGetOfAProcessCountsForItsAttempt(t *testing.T) {
	slow.Test(t)
	if runtime.GOOS == "windows" {
		t.Skip("needs sh")
	}
	r, ctx := newRestorable(t), t.Context()
	r.says(exitOK, "subscriptions create billing --from now --type talk --type go --backoff 1ms")
	c := r.client(io.Discard)
	lamp := c.Bucket("default")
	cached := sure(lamp.Put(ctx, "lamp", []byte("old"), client.PutOptions{}))
	r.restore(r.backup())
	m := sure(managers.New("billing", managers.Config{Existing: true, Logger: slog.New(slog.DiscardHandler)}))
	m.HandleProcess(managers.Process{Command: []string{"sh", "-c", advancer}, Env: []string{fmt.Sprint("CACHED=", cached)}})
	var working sync.WaitGroup
	t.Cleanup(working.Wait)
	working.Go(func() { _ = m.Run(ctx, c) })
	r.says(exitOK, "events append --type go --stream go --data 1")
	r.awaits(exitOK, "kv get lamp", "attempt 2")

	r.says(exitOK, "kv put lamp new")
	const talk = schema.Tunnel[string, string]("talk")
	sure(client.OpenTunnel(ctx, r.client(io.Discard), talk, "", client.TunnelOptions{Kept: true})).Detach()
	r.awaits(exitOK, "kv get lamp", "attempt 2")
}
