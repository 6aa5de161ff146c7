package static

import (
	"compress/gzip"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestKeptFilesAreSentAsClientsTakeThem(t *testing.T) {
	t.Parallel()
	text := strings.Repeat("p {color: red}\n", 1000)
	f := NewKeptFile("static/app.css", []byte(text))
	for _, c := range []struct {
		name, header, value string
		status              int
		encoding, body      string
	}{
		{"programs", "Accept", "*/*", 200, "", text},
		{"browsers", "Accept-Encoding", "gzip, deflate, br", 200, "gzip", text},
		{"without gzip", "Accept-Encoding", "gzip;q=0, br", 200, "", text},
		{"a part", "Range", "bytes=0-2", 206, "", "p {"},
		{"again", "If-None-Match", f.tag[0], 304, "", ""},
	} {
		r := httptest.NewRequest(http.MethodGet, "/assets/app.css", nil)
		r.Header.Set(c.header, c.value)
		w := httptest.NewRecorder()
		f.serve(w, r)
		body := io.Reader(w.Body)
		if w.Header().Get("Content-Encoding") == "gzip" {
			if w.Body.Len() > len(text)/10 {
				t.Errorf("%s: %d bytes were sent", c.name, w.Body.Len())
			}
			body, _ = gzip.NewReader(w.Body) // which fails below
		}
		got, err := io.ReadAll(body)
		if err != nil || w.Code != c.status || w.Header().Get("Content-Encoding") != c.encoding || string(got) != c.body {
			t.Errorf("%s: got status %d, headers %v, %.20q, %v", c.name, w.Code, w.Header(), got, err)
		}
	}
}
