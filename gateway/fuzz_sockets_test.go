package gateway

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/edri-io/edri/gateway/internal/spool"
)

// Whatever a client sends on a socket, it gets a route or a status of 4xx, and its id can be sent back.
func FuzzSocketMessage(f *testing.F) {
	f.Add(`{"id":1,"type":"order.place","key":"k","data":{"a":[1]}}`)
	f.Add(`{"id":{"a":"<"},"type":7}`)
	f.Add(`{"id":1,"type":"order.place"}}`)
	f.Add(`null`)
	rt := &route{socket: map[string]*route{"order.place": {}}}
	f.Fuzz(func(t *testing.T, text string) {
		if !utf8.ValidString(text) {
			return // package ws refuses it
		}
		m, to, err := rt.parseMessage([]byte(text))
		if err == nil && (to == nil || !json.Valid([]byte(text))) || err != nil && problemOf(err).Status >= http.StatusInternalServerError {
			t.Fatalf("got route %v, error %v", to, err)
		}
		if answer := encoded(socketAnswer{ID: m.ID}); !json.Valid(answer) {
			t.Fatalf("the id %s gives the answer %q", m.ID, answer)
		}
	})
}

// A message of the subprotocol is refused, or comes back with the same content.
func FuzzNumberedMessage(f *testing.F) {
	for _, text := range []string{`{"n":1,"data":null}`, `{"n":2,"text":"\ud800"}`, `{"n":3,"dataBase64":""}`, `{"n":4,"end":true}`, `{"have":0}`, `{"n":1}`} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		m, err := parseNumbered([]byte(text))
		if err != nil || m.End || m.Have != nil || !utf8.ValidString(text) {
			return
		}
		sent := m.message()
		sent.Number = m.N
		back, err := parseNumbered(encodeNumbered(sent))
		if got := back.message(); err != nil || back.N != m.N || got.Kind != sent.Kind || m.Data == nil && !bytes.Equal(got.Data, sent.Data) {
			t.Fatalf("%+v came back as %+v, %v", sent, got, err)
		}
	})
}

// A posted message becomes exactly one event, whatever it contains.
func FuzzPostedFrame(f *testing.F) {
	f.Add("1", "text/plain", "a\r\rid: 7\n\n")
	f.Add("2; end", "", "")
	f.Add("3", "application/json", "[\n1]")
	f.Fuzz(func(t *testing.T, header, media, body string) {
		m, end, err := parseFrame(header, media, []byte(body))
		if err != nil || end {
			return
		}
		text := string(eventOf(m))
		if strings.Index(text, "\n\n") != len(text)-2 || strings.Contains(text, "\r") || strings.Count("\n"+text, "\nid: ") != 1 {
			t.Fatalf("got %q", text)
		}
	})
}

// An upload is refused with a status of 4xx, or its files are as their descriptions say.
func FuzzUpload(f *testing.F) {
	f.Add("multipart/form-data; boundary=x", "", "--x\r\nContent-Disposition: form-data; name=a; filename=\"../b\"\r\n\r\n1\r\n--x--")
	f.Add("multipart/form-data; boundary=x", "", "--x\r\nContent-Disposition: form-data; name=a\r\n")
	f.Add("image/png", `attachment; filename*=UTF-8''%00%2F..`, "abc")
	f.Add("application/json", "", `{"a":[{"sha256":1}]}`)
	rt, files := &route{method: "POST", path: "/", request: &eventType{open: true}}, spool.New(f.TempDir(), 1<<30, 0)
	f.Fuzz(func(t *testing.T, media, disposition, body string) {
		r := httptest.NewRequest(http.MethodPost, "/", strings.NewReader(body))
		r.Header = http.Header{"Content-Type": {media}, "Content-Disposition": {disposition}}
		u := &upload{spool: files}
		defer u.close()
		if _, _, err := rt.receive(r, nil, u); err != nil && problemOf(err).Status >= http.StatusInternalServerError {
			t.Fatal(err)
		}
		for _, file := range slices.Concat(slices.Collect(maps.Values(u.byField))...) {
			content, err := io.ReadAll(io.NewSectionReader(u.content[file.SHA256], 0, file.Size))
			if err != nil || fmt.Sprintf("%x", sha256.Sum256(content)) != file.SHA256 || !utf8.ValidString(file.Name) ||
				len(file.Name) > maxNameBytes || strings.ContainsAny(file.Name, "/\\\x00\n") || strings.Trim(file.Name, ".") == "" {
				t.Fatalf("%+v has the content %q, %v", file, content, err)
			}
		}
	})
}
