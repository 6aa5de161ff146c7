package gateway_test

import (
	"bufio"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
)

func badInput(t *testing.T, s *shop) {
	form := "application/x-www-form-urlencoded"
	for _, c := range []struct {
		method, path, body string
		headers            []string
	}{
		{"GET", "/orders/a%2Fb", "", nil},
		{"GET", "/orders/%2e%2e", "", nil},
		{"GET", "/orders/../orders", "", nil},
		{"GET", "/public/..%2fsite.yaml", "", nil},
		{"GET", "/orders/a..b", "", nil},
		{"GET", "/orders/a%00b", "", nil},
		{"GET", "/orders/%FF", "", nil},
		{"GET", "/orders/" + strings.Repeat("x", 5000), "", nil},
		{"GET", "/cheap?count=%zz", "", []string{"Accept", "text/html;q=x"}},
		{"POST", "/orders/a%2Fb/seen", "by=ann", nil},
		{"POST", "/orders", "items=%zz", nil},
		{"POST", "/orders", "items=%FF&count=1", nil},
		{"POST", "/orders", "{", nil},
		{"POST", "/orders", "{}{}", nil},
		{"POST", "/orders", `{"items":"\ud800","count":1}`, nil},
		{"POST", "/orders", `{"count":1e999999999,"items":"tea"}`, nil},
		{"POST", "/orders", `{"items":` + strings.Repeat("[", 20_000), nil},
		{"POST", "/orders", "[]", []string{"Content-Type", "application/json"}},
		{"POST", "/orders", "items=tea&count=1", []string{"Content-Type", "text/plain"}},
		{"POST", "/orders", "items=tea&count=1", []string{"Content-Type", "multipart/form-data"}},
		{"POST", "/orders", "items=tea&count=1", []string{"Content-Type", "multipart/form-data; boundary=x"}},
		{"POST", "/orders", "--x\r\nContent-Disposition: form-data; name=items; filename=a.txt\r\n\r\ntea\r\n--x--\r\n", []string{"Content-Type", "multipart/form-data; boundary=x"}},
		{"POST", "/orders", "\x1f\x8b", []string{"Content-Encoding", "gzip", "Content-Type", form}},
		{"POST", "/orders", strings.Repeat("a", 2<<20), nil},
		{"POST", "/orders", strings.Repeat("a&", 1<<18) + strings.Repeat("b=1&", 1<<17), nil},
		{"POST", "/orders", "items=tea&count=1", []string{"Sec-Fetch-Site", "cross-site"}},
		{"POST", "/orders", "items=tea&count=1", []string{"Origin", "https://other.example"}},
		{"POST", "/orders", `{"items":"tea","count":1,"tags":` + strings.Repeat("[", 10_000) + strings.Repeat("]", 10_000) + "}", nil},
		{"POST", "/orders?count=1&count=2", "items=tea", nil},
		{"POST", "/orders/" + strings.Repeat("x", 5000) + "/seen", "by=ann", nil},
		{"POST", "/note", "about=" + strings.Repeat("<", 200_000), nil}, // six times as long in JSON
		{"POST", "/me", "", []string{"Edri-User", "ann"}},
		{"GET", "/_edri/answers/x/y", "", nil},
		{"GET", "/_edri/answers/18446744073709551615/y", "", nil},
	} {
		a := s.do(t, c.method, c.path, c.body, c.headers...)
		if a.StatusCode < 400 || a.StatusCode > 499 {
			t.Errorf("%s %.60s %.60q %v: got status %d: %.300s", c.method, c.path, c.body, c.headers, a.StatusCode, a.text)
		}
	}
	// A forged header makes nobody a user.
	s.do(t, "GET", "/me", "", "Edri-User", "ann").want(t, 303)
	s.do(t, "GET", "/me", "", "Edri-User", "ann", "Cookie", "edri-user=ann; session=eve; =; \"\xff").want(t, 303)
	s.do(t, "GET", "/", "", append(browser, "Cookie", "edri-wrote=99999999999999999999999")...).want(t, 200)
	if id := s.do(t, "POST", "/quote", "", "Edri-Request-Id", "mine").Header.Get("Edri-Request-Id"); id == "mine" {
		t.Error("the client has chosen the ID of its event")
	}
	s.listen(t, "/orders/1/events", "Last-Event-ID", "nonsense")("event: reset")
	s.listen(t, "/ship/1", "Last-Event-ID", "nonsense")("event: reset")
	// An error page escapes the client's text too.
	s.do(t, "POST", "/api/orders", "%3Cb%3E=1", browser...).want(t, 422, "&lt;b&gt; is unknown")
}

// wrongLength sends bodies that are shorter and longer than their Content-Length.
func wrongLength(t *testing.T, s *shop) {
	for _, length := range []string{"100", "5", "-1", "99999999999999999999"} {
		conn, err := net.Dial("tcp", strings.TrimPrefix(s.url, "http://"))
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		request := "POST /orders HTTP/1.1\r\nHost: shop\r\nContent-Type: application/x-www-form-urlencoded\r\nContent-Length: " + length + "\r\n\r\nitems=tea&count=1"
		if _, err := io.WriteString(conn, request); err != nil {
			t.Fatal(err)
		}
		if err := conn.(*net.TCPConn).CloseWrite(); err != nil {
			t.Fatal(err)
		}
		if err := conn.SetReadDeadline(time.Now().Add(10 * time.Second)); err != nil {
			t.Fatal(err)
		}
		response, err := http.ReadResponse(bufio.NewReader(conn), nil)
		if err != nil {
			t.Errorf("length %s: %v", length, err)
			continue
		}
		if _ = response.Body.Close(); response.StatusCode < 400 || response.StatusCode > 499 {
			t.Errorf("length %s: got status %d", length, response.StatusCode)
		}
	}
}

// Credentials appear in no answer, event or log, whether a request succeeds or fails.
func credentials(t *testing.T, s *shop) {
	const secret = "open-sesame"
	headers := []string{"Cookie", "session=bob; token=" + secret, "Authorization", "Bearer " + secret}
	check := func(place, text string) {
		if strings.Contains(text, secret) {
			t.Errorf("%s has the credentials: %s", place, text)
		}
	}
	for route, status := range map[string]int{
		"GET /me": 200, "POST /mine": 202, "POST /quote": 200, "POST /staff": 403, "POST /orders": 422,
		"GET /broken?token=" + secret: 500, "POST /nobody": 503,
	} {
		method, path, _ := strings.Cut(route, " ")
		a := s.do(t, method, path, "", headers...)
		a.want(t, status)
		check(route, a.text)
	}
	for e, err := range s.cluster.Read(t.Context(), client.Query{Consistency: client.Linearizable}) {
		if err != nil {
			t.Fatal(err)
		}
		check("an event", string(e.AppendJSON(nil))+string(e.Data))
	}
	logged, err := os.ReadFile(s.log)
	if err != nil || !strings.Contains(string(logged), "GET /broken") {
		t.Errorf("the failure is not in the log: %s, %v", logged, err)
	}
	check("the log", string(logged))
}
