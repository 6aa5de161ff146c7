package gateway_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"github.com/coder/websocket"

	"github.com/edri-io/edri/gateway"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/schema"
)

type rawTunnel = managers.Tunnel[schema.Message, schema.Message]

func (s *talk) handleTunnels(m *managers.Manager) {
	managers.HandleTunnel(m, schema.Tunnel[schema.Message, schema.Message]("chat.session"), s.echo)
	managers.HandleTunnel(m, schema.Tunnel[schema.Message, schema.Message]("echo.live"), s.echo)
	managers.HandleTunnel(m, schema.Tunnel[schema.Message, schema.Message]("photo.fetch"), s.sendPhoto)
}

// echo sends the opening event's data, and then each message. With the field gate, it meets the test at its end.
func (s *talk) echo(ctx context.Context, t *rawTunnel) error {
	var first struct{ Gate string }
	data := managers.DeliveryFrom(ctx).Data
	if err := errors.Join(json.Unmarshal(data, &first), t.Send(schema.Message{Kind: schema.MessageJSON, Data: data})); err != nil {
		return err
	}
	if first.Gate != "" {
		defer s.meet(context.WithoutCancel(ctx), first.Gate)
	}
	for m, err := range t.Receive() {
		switch {
		case err != nil:
			return err
		case string(m.Data) == "bye":
			return nil
		case string(m.Data) == "refuse":
			return &managers.Problem{Status: http.StatusGone, Title: "Closed for today"}
		}
		if err := t.Send(m); err != nil {
			return err
		}
	}
	return nil
}

// sendPhoto acts by the order's id.
func (s *talk) sendPhoto(ctx context.Context, t *rawTunnel) error {
	var first struct{ ID string }
	if err := json.Unmarshal(managers.DeliveryFrom(ctx).Data, &first); err != nil {
		return err
	}
	content := contentOf(3 << 20)
	file := schema.File{Name: `dir/猫 "1".png`, Type: "image/png", Size: int64(len(content))}
	switch first.ID {
	case "missing":
		return &managers.Problem{Status: http.StatusNotFound, Title: "No photo"}
	case "empty":
		return nil
	case "lines":
		return errors.Join(t.Send(schema.Message{Kind: schema.MessageJSON, Data: []byte("1")}), t.Send(schema.Message{Kind: schema.MessageJSON, Data: []byte("2")}))
	case "page":
		content = "<script>alert(1)</script>"
		file = schema.File{Name: "a.html", Type: "text/html; charset=utf-8"}
	case "short":
		file.Size++
	case "long":
		file.Size -= 64 << 10
	case "fails without a size", "endless":
		file.Size = 0
	}
	if err := t.SendFile(file); err != nil {
		return err
	}
	_, err := io.WriteString(t.Writer(), content)
	if first.ID == "endless" {
		for err == nil {
			_, err = io.WriteString(t.Writer(), content)
		}
		return s.meet(context.WithoutCancel(ctx), "endless")
	}
	if strings.HasPrefix(first.ID, "fails") {
		return &managers.Problem{Title: "the disk has failed"}
	}
	return err
}

func TestTunnels(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	s := openTalk(t)
	for name, test := range map[string]func(*testing.T, *talk){
		"a message is a message":             plainTunnel,
		"a live tunnel ends with a socket":   plainTunnelEnds,
		"a kept tunnel resumes":              func(t *testing.T, s *talk) { numberedResumes(t, s, "/chat/a") },
		"a live tunnel resumes":              func(t *testing.T, s *talk) { numberedResumes(t, s, "/echo") },
		"a reload gets all output again":     numberedReload,
		"both directions are full":           numberedFull,
		"mistakes and problems":              numberedProblems,
		"a key is for one user and one path": tunnelKeys,
		"the guard and the origin":           tunnelGuard,
		"events and posts of a kept tunnel":  func(t *testing.T, s *talk) { tunnelEvents(t, s, "/chat/e") },
		"events and posts of a live tunnel":  func(t *testing.T, s *talk) { tunnelEvents(t, s, "/echo") },
		"an event stream resumes":            tunnelEventsResume,
		"downloads":                          downloads,
		"incomplete downloads":               incompleteDownloads,
		"the script and the description":     tunnelScript,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, s)
		})
	}
}

func plainTunnel(t *testing.T, s *talk) {
	p := s.dial(t, "/chat/lobby?by=bob&topic=tea", as("ann")...)
	p.next(`{"by":"ann","room":"lobby","topic":"tea"}`)
	for kind, sent := range map[websocket.MessageType]string{websocket.MessageText: "hello", websocket.MessageBinary: contentOf(1 << 20)} {
		if err := p.Write(p.ctx, kind, []byte(sent)); err != nil {
			t.Fatal(err)
		}
		if gotKind, got, err := p.Read(p.ctx); gotKind != kind || string(got) != sent {
			t.Errorf("got %v with %d bytes, %v; want %v with %d", gotKind, len(got), err, kind, len(sent))
		}
	}
	p.say("bye")
	p.wantClose(websocket.StatusNormalClosure)
	p = s.dial(t, "/echo")
	p.say("refuse")
	p.wantClose(websocket.StatusPolicyViolation)
	s.dial(t, "/nobody").wantClose(websocket.StatusTryAgainLater)
}

func plainTunnelEnds(t *testing.T, s *talk) {
	p := s.dial(t, "/echo?gate=plain", as("ann")...)
	p.next("plain")
	_ = p.CloseNow()
	s.mustMeet(t, "plain")
}

// resumable connects with the subprotocol. The key is the test's name.
func (s *shop) resumable(t *testing.T, path, query string, user string) *peer {
	t.Helper()
	return s.dial(t, path+"?"+query, append(as(user), "Subprotocol", "edri.tunnel.1", "Idempotency-Key", t.Name())...)
}

// awaitAll skips confirmations until all texts have come, in any order. Other messages are mistakes.
func (p *peer) awaitAll(texts ...string) {
	p.t.Helper()
	missing := map[string]bool{}
	for _, text := range texts {
		missing[text] = true
	}
	for len(missing) > 0 {
		got := p.next()
		if !missing[got] && !strings.HasPrefix(got, `{"have":`) {
			p.t.Fatalf("got %.200s, want %v", got, missing)
		}
		delete(missing, got)
	}
}

func numberedResumes(t *testing.T, s *talk, path string) {
	first := s.another(t, s.dir, gateway.Options{})
	p := first.resumable(t, path, "", "ann")
	p.await(`{"n":1,"data":`)
	p.say(`{"have":1}`)
	p.say(`{"n":1,"text":""}`)
	p.say(`{"n":2,"data":{"a":1}}`)
	p.awaitAll(`{"have":2}`, `{"n":2,"text":""}`, `{"n":3,"data":{"a":1}}`)
	var closing sync.WaitGroup
	closing.Go(first.handler.Close)
	p.wantClose(websocket.StatusServiceRestart)
	closing.Wait()

	p = s.resumable(t, path, "last=2", "ann") // as if message 3 and the confirmation were lost
	p.awaitAll(`{"have":2}`, `{"n":3,"data":{"a":1}}`)
	p.say(`{"n":2,"data":{"a":1}}`)
	p.say(`{"n":3,"dataBase64":"/w=="}`)
	p.awaitAll(`{"have":3}`, `{"n":4,"dataBase64":"/w=="}`)
	p.say(`{"have":4}`)
	p.say(`{"n":4,"end":true}`)
	p.awaitAll(`{"end":true}`)
	p.wantClose(websocket.StatusNormalClosure)
}

func numberedReload(t *testing.T, s *talk) {
	const first = `{"n":1,"data":{"by":"ann","gate":"reload","room":"c"}}`
	earlier := s.resumable(t, "/chat/c", "gate=reload", "ann")
	earlier.say(`{"n":1,"text":"a"}`)
	earlier.awaitAll(first, `{"n":2,"text":"a"}`, `{"have":1}`)
	later := s.resumable(t, "/chat/c", "gate=reload", "ann")
	later.awaitAll(first, `{"n":2,"text":"a"}`, `{"have":1}`)
	earlier.await(`"problem":`, "stale_token")
	_ = later.Close(websocket.StatusNormalClosure, "")
	s.mustMeet(t, "reload")
}

// The handler reads only as fast as the client confirms its output, and the client sends as much as it may.
func numberedFull(t *testing.T, s *talk) {
	const count, ahead = 40, 16
	p, text := s.resumable(t, "/echo", "", "ann"), strings.Repeat("x", 200<<10)
	toSend := make(chan string, 4*count)
	var sending sync.WaitGroup
	defer sending.Wait()
	defer close(toSend)
	sending.Go(func() {
		for m := range toSend {
			_ = p.Write(p.ctx, websocket.MessageText, []byte(m)) // the reader notices a failure
		}
	})
	for sent, last := 0, 0; last <= count; {
		var m struct {
			N    int
			Have *int
			Text string
		}
		if err := json.Unmarshal([]byte(p.next()), &m); err != nil {
			t.Fatal(err)
		}
		for ; m.Have != nil && sent < min(count, *m.Have+ahead); sent++ {
			toSend <- fmt.Sprintf(`{"n":%d,"text":"%d%s"}`, sent+1, sent+1, text)
		}
		if m.Have == nil {
			if last++; m.N != last || last > 1 && m.Text != fmt.Sprint(last-1, text) {
				t.Fatalf("got message %d with %.10s, want %d", m.N, m.Text, last)
			}
			toSend <- fmt.Sprintf(`{"have":%d}`, last)
		}
	}
}

func numberedProblems(t *testing.T, s *talk) {
	for i, c := range []struct{ sent, want string }{
		{`{"n":1,"text":"refuse"}`, `"title":"Closed for today"`},
		{`{"n":2,"text":"gap"}`, "send them in order"},
		{`{"n":1,"text":"a","end":true}`, `"status":400`},
		{`{"n":1,"text":"` + strings.Repeat("a", 1<<20+1) + `"}`, `"status":413`},
	} {
		p := s.resumable(t, fmt.Sprint("/chat/problem", i), "", "ann")
		p.say(c.sent)
		p.await(`"problem":`, c.want)
		p.wantClose(websocket.StatusPolicyViolation)
	}
	s.resumable(t, "/chat/unknown", "last=0", "ann").await(`"problem":`, `"status":404`)
	s.resumable(t, "/nobody", "", "ann").wantClose(websocket.StatusTryAgainLater)
	for _, query := range []string{"", "?Idempotency-Key=short", "?Idempotency-Key=0123456789abcdef&last=x"} {
		if _, status := s.tryDial(t, "/echo"+query, "Subprotocol", "edri.tunnel.1"); status != 422 {
			t.Errorf("%s: got status %d, want 422", query, status)
		}
	}
}

func tunnelKeys(t *testing.T, s *talk) {
	s.resumable(t, "/chat/secret", "", "ann").await(`"n":1`)
	s.resumable(t, "/chat/secret", "last=0", "bob").await(`"problem":`, `"status":404`)
	s.resumable(t, "/chat/other", "last=0", "ann").await(`"problem":`, `"status":404`)
	s.do(t, "POST", "/chat/secret", "x", append(as("bob"), "Idempotency-Key", t.Name(), "Edri-Frame", "1")...).want(t, 404)
}

func tunnelGuard(t *testing.T, s *talk) {
	for want, headers := range map[int][]string{401: nil, 403: append(as("ann"), "Origin", "https://other.example")} {
		if _, got := s.tryDial(t, "/chat/d", headers...); got != want {
			t.Errorf("%q: got status %d, want %d", headers, got, want)
		}
		s.do(t, "GET", "/chat/d", "", headers...).want(t, want)
		s.do(t, "HEAD", "/chat/d", "", headers...).want(t, want)
		s.do(t, "POST", "/chat/d?Idempotency-Key=k", "x", append(headers, "Edri-Frame", "1")...).want(t, want)
	}
	s.do(t, "GET", "/orders/1/photo", "", "Sec-Fetch-Site", "cross-site").want(t, 403)
	s.do(t, "GET", "/echo", "", "Sec-WebSocket-Key", "x").want(t, 426, "proxy")
	plain, numbered := s.dial(t, "/chat/d?gate=logout", as("joe")...), s.resumable(t, "/chat/d", "", "joe")
	await := s.listen(t, "/chat/d?Idempotency-Key=k", as("joe")...)
	await(`"room":"d"`)
	plain.next()
	s.loggedOut.Store("joe", true)
	plain.wantClose(websocket.StatusPolicyViolation)
	s.mustMeet(t, "logout")
	numbered.await(`"problem":`, `"status":403`)
	await("no longer admits")
}

func tunnelEvents(t *testing.T, s *talk, path string) {
	path += "?Idempotency-Key=0123456789abcdef"
	other := s.another(t, s.dir, gateway.Options{})
	post := func(frame, media, body string) answer {
		return other.do(t, "POST", path, body, append(as("ann"), "Edri-Frame", frame, "Content-Type", media)...)
	}
	post("1", "text/plain", "early").want(t, 404)
	await := s.listen(t, path, as("ann")...)
	await("id: 1")
	for range 2 {
		post("1", "text/plain", "a\r\nid: 9").want(t, 204)
	}
	post("3", "text/plain", "gap").want(t, 400)
	post("2", "application/json", "{").want(t, 400)
	post("", "text/plain", "").want(t, 400, "Edri-Frame")
	post("2", "image/png", "\xff").want(t, 204)
	post("3;end", "", "").want(t, 204)
	for _, line := range []string{"id: 2", "data: a", "data: id: 9", "event: bytes", "id: 3", "data: /w==", "event: end"} {
		await(line)
	}
	post("3;end", "", "").want(t, 204)
	s.do(t, "GET", path, "", append(as("ann"), "Accept", "text/event-stream", "Last-Event-ID", "end")...).want(t, 204)
}

func tunnelEventsResume(t *testing.T, s *talk) {
	const path = "/chat/f?Idempotency-Key=k"
	s.listen(t, path, as("ann")...)("id: 1")
	for i, text := range []string{"a", "b", "refuse"} {
		s.do(t, "POST", path, text, append(as("ann"), "Edri-Frame", fmt.Sprint(i+1), "Content-Type", "text/plain")...).want(t, 204)
	}
	a := s.do(t, "GET", path, "", append(as("ann"), "Accept", "text/event-stream", "Last-Event-ID", "2")...)
	a.want(t, 200, "id: 2\n\nid: 3\ndata: b\n\nevent: problem\nid: end\ndata: {", "Closed for today")
	s.do(t, "GET", "/echo", "", "Accept", "text/event-stream").want(t, 422, "Idempotency-Key")
}

func downloads(t *testing.T, s *talk) {
	a := s.do(t, "GET", "/orders/1/photo", "")
	if a.want(t, 200); a.text != contentOf(3<<20) || a.ContentLength != 3<<20 {
		t.Errorf("got %d of %d bytes, or other bytes", len(a.text), a.ContentLength)
	}
	a.wantHeader(t, "Content-Type", "image/png")
	a.wantHeader(t, "Content-Disposition", `attachment; filename="_ _1_.png"; filename*=utf-8''%E7%8C%AB%20%221%22.png`)
	page := s.do(t, "GET", "/orders/page/photo", "", browser...)
	page.wantHeader(t, "Content-Disposition", "attachment; filename=a.html")
	page.wantHeader(t, "Content-Security-Policy", "sandbox")
	page.wantHeader(t, "X-Content-Type-Options", "nosniff")
	s.do(t, "GET", "/orders/missing/photo", "").want(t, 404, "No photo")
	s.do(t, "GET", "/orders/empty/photo", "").want(t, 200)
	s.do(t, "GET", "/orders/lines/photo", "").want(t, 200, "1\n2\n")
	s.do(t, "GET", "/nobody", "").want(t, 503)
	s.do(t, "HEAD", "/nobody", "").want(t, 200)
}

func incompleteDownloads(t *testing.T, s *talk) {
	for _, id := range []string{"short", "long", "fails", "fails%20without%20a%20size", "endless"} {
		response, err := http.Get(s.url + "/orders/" + id + "/photo")
		if err != nil {
			t.Fatal(err)
		}
		if id != "endless" {
			if n, err := io.Copy(io.Discard, response.Body); err == nil && response.StatusCode == 200 {
				t.Errorf("%s: the download of %d bytes looks complete", id, n)
			}
		}
		_ = response.Body.Close()
	}
	s.mustMeet(t, "endless")
}

func tunnelScript(t *testing.T, s *talk) {
	under := httptest.NewServer(http.StripPrefix("/talk", s.handler))
	defer under.Close()
	prefixed := &shop{url: under.URL + "/talk"}
	prefixed.do(t, "GET", "/page", "").want(t, 200, `<script src="/talk/_edri/tunnel.js">`)
	prefixed.do(t, "GET", "/_edri/tunnel.js", "").want(t, 200, "edri.tunnel.1")
	prefixed.dial(t, "/echo").next("{}")
	s.do(t, "GET", "/_edri/openapi.json", "", as("ann")...).want(t, 200, `"summary":"input of chat.session"`, `"name":"Edri-Frame"`, "edri.tunnel.1")
}
