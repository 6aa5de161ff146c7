package tunnelwire

import (
	"bytes"
	"strings"
	"testing"
	"unicode/utf8"
)

// A message of the subprotocol is refused, or comes back with the same content.
func FuzzNumberedMessage(f *testing.F) {
	for _, text := range []string{`{"n":1,"data":null}`, `{"n":2,"text":"\ud800"}`, `{"n":3,"dataBase64":""}`, `{"n":4,"end":true}`, `{"have":0}`, `{"n":1}`} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		m, err := ParseNumbered([]byte(text))
		if err != nil || m.End || m.Have != nil || !utf8.ValidString(text) {
			return
		}
		sent := m.Message()
		sent.Number = m.N
		back, err := ParseNumbered(EncodeNumbered(sent))
		if got := back.Message(); err != nil || back.N != m.N || got.Kind != sent.Kind || m.Data == nil && !bytes.Equal(got.Data, sent.Data) {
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
		m, end, err := ParseFrame(header, media, []byte(body))
		if err != nil || end {
			return
		}
		text := string(EventOf(m))
		if strings.Index(text, "\n\n") != len(text)-2 || strings.Contains(text, "\r") || strings.Count("\n"+text, "\nid: ") != 1 {
			t.Fatalf("got %q", text)
		}
	})
}
