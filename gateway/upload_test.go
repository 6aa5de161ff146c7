package gateway_test

import (
	"bufio"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/gateway"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/schema"
)

// photos is the data of all requests with files.
type photos struct {
	ID, Note    string
	Photo, File *managers.File
	Photos      []managers.File
}

// handleFiles answers with each file's description and the digest of the content that the handler has read.
func (s *talk) handleFiles(m *managers.Manager) {
	for _, name := range []schema.Request[photos, string]{"photo.store", "album.store", "photo.scan"} {
		managers.HandleRequest(m, name, func(ctx context.Context, p photos) (told string, _ error) {
			for _, f := range []*managers.File{p.Photo, p.File} {
				if f != nil {
					p.Photos = append(p.Photos, *f)
				}
			}
			for _, f := range p.Photos {
				digest, err := s.readFile(ctx, f)
				if err != nil {
					return "", err
				}
				told += fmt.Sprintf("[%s|%s|%d|%x]", f.Name, f.Type, f.Size, digest)
			}
			if d := managers.DeliveryFrom(ctx); p.Note == "deadline" {
				return fmt.Sprint("open beyond an hour and a half minute: ", d.Deadline.Sub(d.Stamp) > time.Hour+30*time.Second), nil
			}
			attempt := managers.DeliveryFrom(ctx).Attempt
			if p.Note == "fail once" && attempt == 1 {
				return "", errors.New("the first attempt fails")
			}
			return fmt.Sprintf("%s %s in attempt %d", told, p.Note, attempt), nil
		})
	}
}

// readFile reads a file. If its name begins with "gate", it stops after the first byte for two meetings.
func (s *talk) readFile(ctx context.Context, f managers.File) ([]byte, error) {
	if f.Name == "unread" {
		return nil, s.meet(ctx, f.Name)
	}
	content, err := f.Open(ctx)
	if err != nil {
		return nil, err
	}
	defer content.Close()
	digest := sha256.New()
	if strings.HasPrefix(f.Name, "gate") {
		_, err := io.CopyN(digest, content, 1)
		if err := errors.Join(err, s.meet(ctx, f.Name), s.meet(ctx, f.Name)); err != nil {
			return nil, err
		}
	}
	_, err = io.Copy(digest, content)
	return digest.Sum(nil), err
}

var multipartType = []string{"Content-Type", "multipart/form-data; boundary=B"}

// formOf returns a multipart form. Each part is its parameters after the name, and its content.
func formOf(parts ...string) (body string) {
	for i := 0; i < len(parts); i += 2 {
		body += "--B\r\nContent-Disposition: form-data; name=" + parts[i] + "\r\n\r\n" + parts[i+1] + "\r\n"
	}
	return body + "--B--\r\n"
}

// contentOf returns a content in which no two pieces are alike.
func contentOf(size int) string {
	var b strings.Builder
	for i := 0; b.Len() < size; i++ {
		fmt.Fprintf(&b, "%d\r\n--\xff", i)
	}
	return b.String()[:size]
}

func toldOf(name, media, content string) string {
	return fmt.Sprintf("[%s|%s|%d|%x]", name, media, len(content), sha256.Sum256([]byte(content)))
}

const anyBytes = "application/octet-stream"

func TestUploads(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	s := openTalk(t)
	for name, test := range map[string]func(*testing.T, *talk, *shop){
		"forms and raw bodies":              uploadKinds,
		"names":                             uploadNames,
		"another attempt reads again":       uploadAttempts,
		"a late answer keeps the files":     uploadLate,
		"another gateway continues":         uploadContinues,
		"large files have more time":        uploadDeadline,
		"unread files are dropped":          uploadUnread,
		"a body that ends early":            uploadEndsEarly,
		"limits and mistakes":               uploadMistakes,
		"a full spool refuses uploads only": uploadFullSpool,
		"an answer frees the spool":         uploadFreesSpool,
		"an answer elsewhere makes room":    uploadAfterAnswerElsewhere,
		"a closed gateway refuses files":    uploadAfterClose,
		"a gateway closes during the send":  uploadDuringClose,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			g := s.another(t, s.dir, gateway.Options{SpoolQuota: 7 << 20})
			test(t, s, g)
			eventually(t, "the spool is empty", func() bool { return g.handler.SpoolUsed() == 0 })
		})
	}
}

func uploadKinds(t *testing.T, _ *talk, g *shop) {
	large := contentOf(3<<20 + 17)
	g.do(t, "POST", "/orders/1/photo", formOf("photo; filename=a.png\r\nContent-Type: Image/PNG; x=y", large, "note", "hello"), multipartType...).
		want(t, 200, toldOf("a.png", "image/png", large)+" hello")
	g.do(t, "POST", "/orders/1/photo", formOf("photo; filename=empty", ""), multipartType...).want(t, 200, toldOf("empty", anyBytes, ""))
	g.do(t, "POST", "/orders/1/photo?note=raw", large, "Content-Type", "image/png").want(t, 200, toldOf("file", "image/png", large)+" raw")
	g.do(t, "POST", "/orders/1/photo", "{}", "Content-Disposition", `attachment; filename="a.json"`).want(t, 200, toldOf("a.json", "application/json", "{}"))
	for media, body := range map[string]string{"application/json": `{"z": "<b>", "a": 1.0}`, "application/x-www-form-urlencoded": "z=%41&a"} {
		g.do(t, "POST", "/raw", body).want(t, 200, toldOf("file", media, body))
	}
	g.do(t, "POST", "/scan", "abc", append(as("ann"), "Content-Type", "")...).want(t, 200, toldOf("file", anyBytes, "abc"))
	g.do(t, "GET", "/_edri/openapi.json", "", as("ann")...).want(t, 200, `"multipart/form-data":{"schema":{"properties":{"note":{"type":"string"},"photo":{"format":"binary"`)
}

func uploadNames(t *testing.T, _ *talk, g *shop) {
	for sent, want := range map[string]string{
		`="../../etc/passwd"`:                      "passwd",
		`="C:\Users\ann\cat.png"`:                  "cat.png",
		`=".."`:                                    "file",
		`="say %22hi%22%0D%0A.png"`:                `say \"hi\".png`,
		`="say \"hi\"; x.png"`:                     `say \"hi\"; x.png`,
		`="猫 кот قط.png"`:                          "猫 кот قط.png",
		`*=UTF-8''%E7%8C%AB%00%2F%E7%8C%AB%1B.png`: "猫.png",
		"=\"cat\u202egnp.exe\"":                    "catgnp.exe",
		"=\"caf\xe9.png\"":                         "caf\ufffd.png",
		`="` + strings.Repeat("ä", 300) + `.png"`:  strings.Repeat("ä", 125) + ".png",
	} {
		g.do(t, "POST", "/orders/1/photo", formOf("photo; filename"+sent, "x"), multipartType...).want(t, 200, "["+want+"|")
	}
}

func uploadAttempts(t *testing.T, _ *talk, g *shop) {
	g.do(t, "POST", "/orders/1/photo", formOf("note", "fail once", "photo; filename=a", "abc"), multipartType...).
		want(t, 200, toldOf("a", anyBytes, "abc")+" fail once in attempt 2")
}

func uploadLate(t *testing.T, s *talk, g *shop) {
	large := contentOf(3 << 20)
	a := g.do(t, "POST", "/album", formOf("photos; filename=gate-late", large, `photos; filename=""`, "", "photos; filename=b", "b", "photos; filename=c", "b"), multipartType...)
	a.want(t, 202)
	s.mustMeet(t, "gate-late")
	s.mustMeet(t, "gate-late")
	at := a.Header.Get("Location")
	eventually(t, "the answer is there", func() bool { a = g.do(t, "GET", at, ""); return a.StatusCode != 202 })
	a.want(t, 200, toldOf("gate-late", anyBytes, large)+toldOf("b", anyBytes, "b")+toldOf("c", anyBytes, "b"))
}

// The first gateway goes away while the handler is in the middle of the file.
func uploadContinues(t *testing.T, s *talk, g *shop) {
	large := contentOf(6 << 20) // more than a reader reads ahead
	form := formOf("Idempotency-Key", "0123456789abcdef", "photo; filename=gate-moved", large)
	first := s.another(t, s.dir, gateway.Options{})
	var sending sync.WaitGroup
	sending.Go(func() { first.do(t, "POST", "/orders/1/photo", form, multipartType...).want(t, 504, "outcome unknown") })
	s.mustMeet(t, "gate-moved")
	first.handler.Close()
	sending.Wait()
	s.mustMeet(t, "gate-moved")
	a := g.do(t, "POST", "/orders/1/photo", form, multipartType...)
	a.want(t, 200, toldOf("gate-moved", anyBytes, large), "in attempt 1")
	a.wantHeader(t, "Idempotency-Replayed", "true")
	g.do(t, "POST", "/orders/1/photo", strings.Replace(form, "100\r", "101\r", 1), multipartType...).want(t, 422, "other data")
}

func uploadDeadline(t *testing.T, _ *talk, g *shop) {
	for _, path := range []string{"/orders/1/photo", "/scan"} {
		for size, want := range map[int]string{1: ": false", 3 << 20: ": true"} {
			g.do(t, "POST", path+"?note=deadline", strings.Repeat("a", size), append(as("ann"), "Content-Type", "image/png")...).want(t, 200, want)
		}
	}
}

// The handler reads nothing until the spool is empty.
func uploadUnread(t *testing.T, s *talk, g *shop) {
	g.handler.KeepUnreadFor(time.Millisecond)
	g.do(t, "POST", "/album", formOf("photos; filename=unread", "abc"), multipartType...).want(t, 202)
	eventually(t, "the spool is empty", func() bool { return g.handler.SpoolUsed() == 0 })
	s.mustMeet(t, "unread")
}

func uploadEndsEarly(t *testing.T, _ *talk, g *shop) {
	form := formOf("photo; filename=a", "abc", "note", "n")
	for size := 1; size < len(form)-2; size++ {
		g.do(t, "POST", "/orders/1/photo", form[:size], multipartType...).want(t, 400)
	}
	g.do(t, "POST", "/orders/1/photo", form[:len(form)-2], multipartType...).want(t, 200)
	for _, rest := range []string{"Content-Length: 100\r\n\r\nabc", "Transfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n"} {
		conn, err := net.Dial("tcp", strings.TrimPrefix(g.url, "http://"))
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		_, err = io.WriteString(conn, "POST /orders/1/photo HTTP/1.1\r\nHost: talk\r\n"+rest)
		if err := errors.Join(err, conn.(*net.TCPConn).CloseWrite()); err != nil {
			t.Fatal(err)
		}
		if response, err := http.ReadResponse(bufio.NewReader(conn), nil); err != nil || response.StatusCode != 400 {
			t.Errorf("%q: got %v, %v; want status 400", rest, response, err)
		}
	}
}

func uploadMistakes(t *testing.T, _ *talk, g *shop) {
	const file, path = "photo; filename=a", "/orders/1/photo"
	digest := strings.Repeat("0", 64)
	g.do(t, "POST", path, strings.Repeat("a", 8<<20+1), "Content-Type", "image/png").want(t, 413)
	g.do(t, "POST", path, formOf("note", strings.Repeat("a", 1<<20), file, "x"), multipartType...).want(t, 413, "other than files")
	g.do(t, "POST", path, "note="+strings.Repeat("a", 1<<20)).want(t, 413)
	g.do(t, "POST", "/orders", strings.Repeat("a", 1<<20+1), as("ann")...).want(t, 413)
	g.do(t, "POST", "/orders", formOf(file, "x"), append(as("ann"), multipartType...)...).want(t, 422, "no max_body")
	g.do(t, "POST", path, formOf(`photo; filename=""`, ""), multipartType...).want(t, 422, "/photo is missing")
	g.do(t, "POST", path, formOf(file, "x", file, "y"), multipartType...).want(t, 422, "/photo must be an object")
	g.do(t, "POST", path, formOf(file, "x", "other; filename=b", "y"), multipartType...).want(t, 422, "/other is unknown")
	g.do(t, "POST", path, `{"photo":{"size":1,"SHA256":"`+digest+`"}}`).want(t, 422, "must be sent as a file")
	g.do(t, "POST", "/album", `{"photos":[{"sha256":"`+digest+`"}]}`).want(t, 422, "must be sent as a file")
	g.do(t, "POST", "/album", strings.Repeat(strings.TrimSuffix(formOf("photos; filename=a", "x"), "--B--\r\n"), 101)+"--B--", multipartType...).want(t, 422, "100 files")
	g.do(t, "POST", "/scan", "abc", "Content-Type", "image/png").want(t, 401)
	g.do(t, "POST", path, "abc", "Content-Type", "image/png", "Origin", "https://other.example").want(t, 403)
}

func uploadFullSpool(t *testing.T, s *talk, g *shop) {
	large := contentOf(4 << 20)
	g.do(t, "POST", "/album", formOf("photos; filename=gate-full", large), multipartType...).want(t, 202)
	s.mustMeet(t, "gate-full")
	g.do(t, "POST", "/orders/1/photo", large, "Content-Type", "image/png").want(t, 507)
	response, err := http.Post(g.url+"/orders/1/photo", "image/png", io.MultiReader(strings.NewReader(large))) // without a length
	if err != nil || response.Body.Close() != nil || response.StatusCode != 507 {
		t.Errorf("got %v, %v; want status 507", response, err)
	}
	g.do(t, "POST", "/orders", "count=1", as("ann")...).want(t, 200)
	s.mustMeet(t, "gate-full")
	eventually(t, "the spool is empty", func() bool { return g.handler.SpoolUsed() == 0 })
	g.do(t, "POST", "/orders/1/photo", large, "Content-Type", "image/png").want(t, 200)
}

func uploadAfterClose(t *testing.T, _ *talk, g *shop) {
	g.handler.Close()
	for path, field := range map[string]string{"/orders/1/photo": "photo", "/raw": "photo", "/album": "photos"} {
		g.do(t, "POST", path, formOf(field+"; filename=a", "abc"), multipartType...).want(t, 503)
	}
	g.do(t, "POST", "/orders", "count=1", as("ann")...).want(t, 200)
}

// hookedTransport calls before with each call to the cluster.
type hookedTransport struct {
	http.RoundTripper
	before func(*http.Request)
}

func (h hookedTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	h.before(r)
	return h.RoundTripper.RoundTrip(r)
}

// hooked returns another gateway, which calls before whenever it calls a method of the cluster.
func (s *talk) hooked(t *testing.T, method string, before func(context.Context, *shop)) (g *shop) {
	t.Helper()
	toNode := &http.Transport{Protocols: new(http.Protocols)}
	toNode.Protocols.SetUnencryptedHTTP2(true)
	t.Cleanup(toNode.CloseIdleConnections)
	c, err := client.New(client.Config{Servers: []string{s.node}, HTTPClient: &http.Client{Transport: hookedTransport{toNode, func(r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/"+method) {
			before(r.Context(), g)
		}
	}}}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	return (&talk{shop: &shop{cluster: c}}).another(t, s.dir, gateway.Options{SpoolQuota: 7 << 20})
}

// The client gets its answer from g, while the gateway that holds the files has not yet heard of it.
func uploadAfterAnswerElsewhere(t *testing.T, s *talk, g *shop) {
	large, hears := contentOf(4<<20), make(chan struct{})
	holder := s.hooked(t, "Attach", func(ctx context.Context, _ *shop) {
		select {
		case <-hears:
		case <-ctx.Done():
		}
	})
	holder.handler.AwaitRoomFor(patience)
	a := holder.do(t, "POST", "/album", formOf("photos; filename=a", large), multipartType...)
	at := a.Header.Get("Location")
	eventually(t, "the answer is there", func() bool { return g.do(t, "GET", at, "").StatusCode == 200 })
	time.AfterFunc(200*time.Millisecond, func() { close(hears) })
	holder.do(t, "POST", "/orders/1/photo", large, "Content-Type", "image/png").want(t, 200)
}

// Status 202 would tell the client that it need not send the files again.
func uploadDuringClose(t *testing.T, s *talk, g *shop) {
	form := formOf("Idempotency-Key", "fedcba9876543210", "photo; filename=a", "abc")
	first := s.hooked(t, "Send", func(_ context.Context, first *shop) { first.handler.Close() })
	first.do(t, "POST", "/patient", form, multipartType...).want(t, 504, "outcome unknown")
	if used := first.handler.SpoolUsed(); used != 0 {
		t.Errorf("the closed gateway holds %d bytes", used)
	}
	g.do(t, "POST", "/patient", form, multipartType...).want(t, 200, toldOf("a", anyBytes, "abc"))
}

// spoolWatcher notes how full the spool is when the answer begins.
type spoolWatcher struct {
	*httptest.ResponseRecorder
	handler *gateway.Handler
	used    int64
}

func (w *spoolWatcher) Write(p []byte) (int, error) {
	w.used = max(w.used, w.handler.SpoolUsed())
	return w.ResponseRecorder.Write(p)
}

// A client that has its answer can use the space for its next upload.
func uploadFreesSpool(t *testing.T, _ *talk, g *shop) {
	const file = "photo; filename=a"
	ask := func(method, path, body, accept string) *spoolWatcher {
		w, r := &spoolWatcher{ResponseRecorder: httptest.NewRecorder(), handler: g.handler}, httptest.NewRequest(method, path, strings.NewReader(body))
		r.Header.Set(multipartType[0], multipartType[1])
		r.Header.Set("Accept", accept)
		g.handler.ServeHTTP(w, r)
		return w
	}
	for _, c := range []struct {
		name, path, body, accept string
		status                   int
	}{
		{"a recorded request", "/orders/1/photo", formOf(file, "abc"), "*/*", 200},
		{"an unrecorded request", "/raw", "abc", "*/*", 200},
		{"an answer within the wait", "/patient", formOf(file, "abc"), "*/*", 200},
		{"a late answer", "/album", formOf("photos; filename=a", "abc"), "*/*", 200},
		{"a refused form", "/patient", formOf(file, "abc", file, "def"), "text/html", 422},
	} {
		for range 30 {
			w := ask("POST", c.path, c.body, c.accept)
			for until := time.Now().Add(patience); w.Code == 202 && time.Now().Before(until); {
				w = ask("GET", w.Header().Get("Location"), "", c.accept)
			}
			eventually(t, "the spool is empty", func() bool { return g.handler.SpoolUsed() == 0 })
			if w.Code != c.status || w.used != 0 {
				t.Errorf("%s: got status %d with %d bytes in the spool; want %d and none", c.name, w.Code, w.used, c.status)
				break
			}
		}
	}
}
