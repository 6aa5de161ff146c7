package server

import (
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/internal/base/slow"
)

// loseRights are the ways in which a token with the role worker loses it.
var loseRights = map[string]func(g *gate, name string) error{
	"deleted": func(g *gate, name string) error {
		return access.DeleteToken(g.ctx, g.node, access.HashToken(g.tokens[name]))
	},
	"unbound": func(g *gate, name string) error { return g.admin.UnbindRole(g.ctx, "token/"+name, access.Worker) },
}

// waitingCalls starts calls of all kinds that wait. The function returns their answers, once all have ended.
func (g *gate) waitingCalls(as string) (answers func() map[string]string) {
	g.Helper()
	g.do(access.Admin, `{"defineWorkflow":{"name":"w","version":1}}`, startOp("w", "r", ""), `{"putKey":{"bucket":"default","key":"k"}}`)
	g.must(access.Admin, "Subscriptions/Create", `{"name":"idle","start":{"now":true},"config":{"stream":"idle"}}`)
	g.must(access.Admin, "Subscriptions/Create", `{"name":"asked","start":{"now":true},"config":{"stream":"asked"}}`)
	// The call below is not retried, so the leader must have loaded its subscription. A fetch waits for that.
	g.must(access.Admin, "Subscriptions/Fetch", `{"subscription":"asked"}`)
	request := func(id string) string { return `{"stream":"asked","event":` + eventJSON(id, "request") + `}` }
	sent := regexp.MustCompile(`\d+`).FindString(g.must(access.Admin, "Requests/Send", request("first")))
	const far = `"minPosition":60`
	calls := map[string]string{
		"Events/Get": `{"position":1,` + far + `}`, "Events/Read": `{` + far + `}`, "Events/ListStreams": `{` + far + `}`,
		"Keys/Get": `{"bucket":"default","key":"k",` + far + `}`, "Keys/List": `{"bucket":"default",` + far + `}`,
		"Keys/GetMany": `{"keys":[{"bucket":"default","key":"k"}],` + far + `}`, "Keys/Watch": `{"bucket":"default",` + far + `}`,
		"Workflows/Get": `{"id":"r",` + far + `}`, "Workflows/Wait": `{"id":"r"}`, "Workflows/WaitMany": `{"runs":[{"id":"r"}]}`,
		"Workflows/Update":   `{"id":"r","updateId":"u","name":"n"}`,
		"Subscriptions/Wait": `{"name":"asked"}`, "Subscriptions/Fetch": `{"subscription":"idle","wait":60000000000}`,
		"Requests/Attach": `{"position":` + sent + `}`, "Requests/Call": request("second"),
		"/v1/events?min_position=60": "", "/v1/events/1?min_position=60": "",
	}
	var mu sync.Mutex
	var ended sync.WaitGroup
	got := map[string]string{}
	for call, message := range calls {
		ended.Go(func() {
			var answer string
			if message == "" {
				_, answer = g.send(g.ctx, as, http.MethodGet, call, "", nil)
			} else {
				_, answer = g.ask(as, call, message)
			}
			mu.Lock()
			defer mu.Unlock()
			got[call] = answer
		})
	}
	// Two of them show when they have begun. The others began at the same time.
	for !strings.Contains(g.run("r"), "unread") || !strings.Contains(g.must(access.Admin, "Events/ListStreams", `{"prefix":"asked"}`), `"2"`) {
		time.Sleep(10 * time.Millisecond)
	}
	return func() map[string]string { ended.Wait(); return got }
}

var lostRights = regexp.MustCompile(`unauthenticated|denied|caller have changed`)

func TestCallsThatWaitEndWithTheRightsOfTheirCaller(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	for how, lose := range loseRights {
		for _, dataComes := range []bool{false, true} {
			t.Run(fmt.Sprint(how, " data ", dataComes), func(t *testing.T) {
				t.Parallel()
				g := newGate(t)
				g.bind("ann", access.Worker)
				answers := g.waitingCalls("ann")
				if err := lose(g, "ann"); err != nil {
					t.Fatal(err)
				}
				lost := time.Now()
				if dataComes { // at once, before any timer looks at the rights
					ops := []string{`{"terminateRun":{"id":"r"}}`, `{"append":{"stream":"idle","event":` + eventJSON("later", "notification") + `}}`}
					for range 60 {
						ops = append(ops, `{"putKey":{"bucket":"default","key":"k"}}`)
					}
					g.wantAnswer("the later data", g.do(access.Admin, ops...), succeeds)
				}
				for call, answer := range answers() {
					g.wantAnswer(call, answer, lostRights.String())
					if took := call == "Requests/Call" || call == "Workflows/Update"; took != strings.Contains(answer, "outcome_unknown") {
						t.Errorf("%s, which took effect: %v, ends with %s", call, took, answer)
					}
				}
				if took := time.Since(lost); took > 5*time.Second { // a second, and what a busy machine adds
					t.Errorf("the last call ended after %v", took)
				}
			})
		}
	}
}

// The node knows the caller by the header. The body may come much later.
func TestARequestWhoseBodyComesLateNeedsItsTokenStill(t *testing.T) {
	t.Parallel()
	g := newGate(t)
	g.bind("ann", access.Admin)
	body, sender := io.Pipe()
	request, err := http.NewRequestWithContext(g.ctx, http.MethodPost, g.URL()+"/edri.v1.Access/BindRole", body)
	if err != nil {
		t.Fatal(err)
	}
	request.Header = http.Header{"Content-Type": {"application/json"}, "Authorization": {"Bearer " + g.tokens["ann"]}}
	go func() {
		defer sender.Close()
		// More than the windows of HTTP/2 take: when it is written, the handler reads.
		_, err := io.WriteString(sender, strings.Repeat(" ", 6<<20))
		if err == nil {
			err = loseRights["deleted"](g, "ann")
		}
		if err != nil {
			t.Error(err)
		}
		_, _ = io.WriteString(sender, `{"principal":"token/eve","role":"admin"}`) // the answer tells
	}()
	response, err := g.http.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusUnauthorized {
		t.Errorf("got status %d", response.StatusCode)
	}
}
