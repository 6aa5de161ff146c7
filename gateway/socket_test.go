package gateway_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/coder/websocket"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/gateway"
	"github.com/edri-io/edri/internal/base/slow"
)

func TestSockets(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	s := openTalk(t)
	for name, test := range map[string]func(*testing.T, *talk){
		"answers have the ids of their messages":    socketAnswers,
		"errors are those of HTTP":                  socketErrors,
		"a key has one effect":                      socketKeys,
		"a slow request delays no other":            socketSlowRequest,
		"events come once and in order":             socketEvents,
		"other origins and strangers are refused":   socketRefusals,
		"a logout ends the socket":                  socketLogout,
		"new rules end the socket, new pages don't": socketReload,
		"each message counts for the rate":          socketRate,
		"the handshakes of other browsers":          socketBrowsers,
		"a logout from an account holds at once":    socketAccount,
		"wrong frames end the socket":               socketWrongFrames,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, s)
		})
	}
}

func socketAnswers(t *testing.T, s *talk) {
	p := s.dial(t, "/socket?id=1", as("ann")...)
	for sent, want := range map[string]string{
		`{"id":1,"type":"order.place","data":{"count":2}}`:    `{"id":1,"status":200,"data":{"order":"`,
		`{"id":"b","type":"order.place","data":{"count":13}}`: `{"id":"b","status":409,"problem":{`,
		`{"id":3,"type":"order.seen"}`:                        `{"id":3,"status":202}`,
		`{"id":4,"type":"order.print","data":null}`:           `{"id":4,"status":200,"dataBase64":"iQ=="}`,
	} {
		p.say(sent)
		p.await(`"status":`, want)
	}
	s.do(t, "GET", "/_edri/openapi.json", "", as("ann")...).want(t, 200, `"101":{`, "WebSocket for order.place", `"in":"query","name":"id"`)
}

func socketErrors(t *testing.T, s *talk) {
	p := s.dial(t, "/open?count=5")
	for _, data := range []string{`{"count":0,"color":"red"}`, `{}`, `{"count":1,"count":2}`} {
		p.say(`{"id":1,"type":"order.place","data":` + data + `}`)
		var got struct{ Problem json.RawMessage }
		err := json.Unmarshal([]byte(p.next(`"status":422`)), &got)
		if want := strings.TrimSpace(s.do(t, "POST", "/orders", data, as("ann")...).text); err != nil || string(got.Problem) != want {
			t.Errorf("%s: got %s, %v, want %s", data, got.Problem, err, want)
		}
	}
	for sent, want := range map[string]string{
		`{"id":2,"type":"order.seen"}`:            `{"id":2,"status":404`,
		`{"id":3,"type":"order.place","data":[]}`: `{"id":3,"status":400`,
		`{"id":4,"typ":"order.place"}`:            `{"id":4,"status":400`,
		`hello`:                                   `{"id":null,"status":400`,
		`{"id":5,"type":"order.place","data":"` + strings.Repeat("a", 1<<20) + `"}`: `{"id":5,"status":413`,
	} {
		p.say(sent)
		p.next(want)
	}
	own := s.dial(t, "/socket?id=2", as("ann")...)
	own.say(`{"id":1,"type":"order.seen","data":{"by":"bob","id":3}}`)
	own.await(`"status":422`, "/by is given twice", "/id is given twice")
}

func socketKeys(t *testing.T, s *talk) {
	const order = `{"id":1,"type":"order.place","key":"0123456789abcdef","data":{"count":%d}}`
	first, second := s.dial(t, "/open"), s.another(t, s.dir, gateway.Options{}).dial(t, "/open")
	first.say(fmt.Sprintf(order, 1))
	_, data, _ := strings.Cut(first.next(`"status":200`), `"data"`)
	second.say(fmt.Sprintf(order, 1))
	second.next(`"replayed":true`, data)
	second.say(fmt.Sprintf(order, 2))
	second.next(`"status":422`, "idempotency key")
}

func socketSlowRequest(t *testing.T, s *talk) {
	p := s.dial(t, "/socket?id=3", as("ann")...)
	p.say(`{"id":1,"type":"order.slow"}`)
	p.say(`{"id":2,"type":"order.place","data":{"count":1}}`)
	p.await(`"status":`, `{"id":2,`)
	close(s.proceed)
	p.await(`"status":`, `{"id":1,"status":200,"data":"done"}`)
}

func socketEvents(t *testing.T, s *talk) {
	other := s.another(t, s.dir, gateway.Options{})
	p := other.dial(t, "/socket?id=4", as("ann")...)
	for i := range 40 {
		p.say(fmt.Sprintf(`{"id":%d,"type":"order.seen","data":{"note":"%d"}}`, i, i))
	}
	var got struct{ Last string }
	for i := range 40 {
		if err := json.Unmarshal([]byte(p.await(`"event":`, fmt.Sprintf(`{"by":"ann","id":4,"note":"%d"}`, i))), &got); err != nil {
			t.Fatal(err)
		}
	}
	var closing sync.WaitGroup
	closing.Go(other.handler.Close)
	p.wantClose(websocket.StatusServiceRestart)
	closing.Wait()
	large := strings.Repeat("x", 200<<10) // the hub writes it in pieces
	missed := event.Event{Source: "/talk", Type: "order.seen", DataContentType: "application/json", Data: []byte(`{"note":"` + large + `"}`)}
	if _, err := s.cluster.Append(t.Context(), "order/4", event.ExpectAny, missed); err != nil {
		t.Fatal(err)
	}
	s.dial(t, "/socket?id=4&last="+got.Last, as("ann")...).await(`"event":`, large)
	epoch, _, _ := strings.Cut(got.Last, "-")
	s.dial(t, "/socket?id=4&last="+epoch+"-99999999", as("ann")...).await(`"reset":"invalid"`)
}

func socketRefusals(t *testing.T, s *talk) {
	for _, c := range []struct {
		path    string
		headers []string
		want    int
	}{
		{"/socket?id=5", nil, 401},
		{"/socket?id=5", append(as("ann"), "Origin", "https://other.example"), 403},
		{"/socket?id=5", append(as("ann"), "Origin", "null"), 403},
		{"/open", []string{"Origin", "http://127.0.0.1:1"}, 403},
		{"/open", []string{"Origin", s.url}, 101},
		{"/open", []string{"Origin", "https://app.example"}, 101},
		{"/open", []string{"Origin", "https://shop.example", "X-Forwarded-Host", "shop.example"}, 101},
		{"/socket", as("ann"), 422},
		{"/socket?id=5&id=6", as("ann"), 422},
		{"/socket?id=a/b", as("ann"), 422},
		{"/socket?id=5&last=x", as("ann"), 400},
		{"/orders", as("ann"), 400},
	} {
		if _, got := s.tryDial(t, c.path, c.headers...); got != c.want {
			t.Errorf("%s with %q: got status %d, want %d", c.path, c.headers, got, c.want)
		}
	}
	s.do(t, "GET", "/open", "").want(t, 426, "must upgrade")
}

func socketLogout(t *testing.T, s *talk) {
	leaves, stays := s.dial(t, "/socket?id=6", as("eve")...), s.dial(t, "/socket?id=6", as("ann")...)
	s.loggedOut.Store("eve", true)
	leaves.wantClose(websocket.StatusPolicyViolation)
	stays.say(`{"id":1,"type":"order.seen"}`)
	stays.await(`{"id":1,"status":202}`)
}

func socketReload(t *testing.T, s *talk) {
	g := s.another(t, folderOf(t, "talk.txtar"), gateway.Options{})
	var following sync.WaitGroup
	following.Go(func() { g.handler.Follow(t.Context()) })
	t.Cleanup(following.Wait)
	p, version := g.dial(t, "/open"), g.handler.Site().Version()
	write(t, filepath.Join(g.dir, "pages/new.html"), "new")
	eventually(t, "the new page is served", func() bool { return g.handler.Site().Version() != version })
	p.say(`{"id":1,"type":"order.place","data":{"count":1}}`)
	p.next(`"status":200`)
	text, err := os.ReadFile(filepath.Join(g.dir, "site.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	write(t, filepath.Join(g.dir, "site.yaml"), strings.ReplaceAll(string(text), "open: true", "open: false"))
	p.wantClose(websocket.StatusServiceRestart)
	if _, status := g.tryDial(t, "/open"); status != 401 {
		t.Errorf("got status %d from the new version, want 401", status)
	}
}

func socketRate(t *testing.T, s *talk) {
	p := s.another(t, s.dir, gateway.Options{Rate: 1}).dial(t, "/open")
	for p.say("{}"); !strings.Contains(p.next(), `"status":429`); p.say("{}") {
	}
}

func socketWrongFrames(t *testing.T, s *talk) {
	for _, c := range []struct {
		kind websocket.MessageType
		sent string
		want websocket.StatusCode
	}{
		{websocket.MessageBinary, "{}", websocket.StatusUnsupportedData},
		{websocket.MessageText, "\xff", websocket.StatusInvalidFramePayloadData},
		{websocket.MessageText, strings.Repeat("a", 1<<20+4<<10+1), websocket.StatusMessageTooBig},
	} {
		p := s.dial(t, "/open")
		_ = p.Write(p.ctx, c.kind, []byte(c.sent)) // the gateway may close first
		p.wantClose(c.want)
	}
}

// Firefox sends two words in Connection. Safari offers compression, and then fails to read it.
func socketBrowsers(t *testing.T, s *talk) {
	r, err := http.NewRequestWithContext(t.Context(), "GET", s.url+"/open", nil)
	if err != nil {
		t.Fatal(err)
	}
	r.Header = http.Header{
		"Connection": {"keep-alive, Upgrade"}, "Upgrade": {"websocket"}, "Sec-Websocket-Version": {"13"}, "Accept-Encoding": {"gzip"},
		"Sec-Websocket-Key": {"MDEyMzQ1Njc4OWFiY2RlZg=="}, "Sec-Websocket-Extensions": {"permessage-deflate, x-webkit-deflate-frame"},
	}
	response, err := http.DefaultTransport.RoundTrip(r)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	upgraded := answer{Response: response}
	upgraded.want(t, 101)
	upgraded.wantHeader(t, "Sec-WebSocket-Extensions", "")
}

func socketAccount(t *testing.T, s *talk) {
	g := s.another(t, siteOf(t, map[string]string{
		"types.yaml": "set: club\ntypes: {club.said: {}}",
		"site.yaml": `
accounts: {bucket: members}
routes:
  POST /signup: {account: signup, open: true}
  POST /logout: {account: logout}
  GET /socket: {socket: [club.said]}`,
	}), gateway.Options{})
	var cookie []string
	for _, c := range g.do(t, "POST", "/signup", "name=ann&password=a+long+password").Cookies() {
		cookie = append(cookie, c.Name+"="+c.Value)
	}
	session := []string{"Cookie", strings.Join(cookie, "; ")}
	g.handler.RecheckEvery(time.Hour)
	p := g.dial(t, "/socket", session...)
	p.say(`{"id":1,"type":"club.said"}`)
	p.next(`"status":202`)
	g.do(t, "POST", "/logout", "", session...)
	_ = p.Write(p.ctx, websocket.MessageText, []byte(`{"id":2,"type":"club.said"}`)) // the gateway may close first
	_, answer, err := p.Read(p.ctx)
	if err == nil {
		if strings.Contains(string(answer), `"status":202`) {
			t.Errorf("got %s after the logout", answer)
		}
		_, _, err = p.Read(p.ctx)
	}
	if websocket.CloseStatus(err) != websocket.StatusPolicyViolation {
		t.Errorf("got %v, want the close code 1008", err)
	}
}
