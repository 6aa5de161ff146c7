package gateway_test

import (
	"net/http/httptest"
	"strings"
	"testing"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"

	"github.com/edri-io/edri/gateway"
)

func savedAs(t *testing.T, e encoding.Encoding, text string) string {
	t.Helper()
	saved, err := e.NewEncoder().String(strings.ReplaceAll(text, "\n", "\r\n"))
	if err != nil {
		t.Fatal(err)
	}
	return saved
}

func TestASiteIsReadAsWindowsSavesIt(t *testing.T) {
	t.Parallel()
	for name, e := range map[string]encoding.Encoding{
		"UTF-8 with a mark": unicode.UTF8BOM,
		"UTF-16":            unicode.UTF16(unicode.LittleEndian, unicode.UseBOM),
	} {
		h, err := gateway.Open(nil, siteOf(t, map[string]string{
			"site.yaml":        savedAs(t, e, "routes:\n  GET /: {page: a.html}\n"),
			"types.yaml":       savedAs(t, e, "set: book\n"),
			"pages/_part.html": savedAs(t, e, "5 €"),
			"pages/a.html":     savedAs(t, e, "<!doctype html>\n<meta charset=utf-8>Größe {{template\n\"_part.html\"}}"),
			"pages/Thumbs.db":  "\xd0\xcf\x11\xe0\xa1\xb1\xfe\xfe\x00\x00",
		}), gateway.Options{})
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		w := httptest.NewRecorder()
		h.ServeHTTP(w, httptest.NewRequest("GET", "/", nil))
		if got, want := w.Body.String(), "<!doctype html>\r\n<meta charset=utf-8>Größe 5 €"; got != want || h.Site().Name() != "book" {
			t.Errorf("%s: site %s has the page %q, want %q", name, h.Site().Name(), got, want)
		}
	}
}

func TestOtherEncodingsAreMistakes(t *testing.T) {
	t.Parallel()
	_, err := gateway.Load(siteOf(t, map[string]string{
		"site.yaml":    savedAs(t, charmap.Windows1252, "routes:\n# Müller\n"),
		"pages/a.html": savedAs(t, charmap.Windows1252, "<p>\nGröße"),
		"pages/b.html": savedAs(t, charmap.Windows1250, `<meta charset="windows-1250">Łódź`),
		"pages/c.html": "\xff\xfe\x00\x00a\x00\x00\x00",
	}))
	want := `pages/a.html: line 2 is not UTF-8: save the file as UTF-8
pages/b.html: line 1 is not UTF-8: save the file as UTF-8
pages/c.html: line 1 has a NUL byte, as binary data and UTF-16 without a byte-order mark have: save the file as UTF-8
site.yaml: line 2 is not UTF-8: save the file as UTF-8`
	if err == nil || err.Error() != want {
		t.Errorf("got:\n%v\nwant:\n%s", err, want)
	}
}
