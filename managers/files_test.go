package managers

import (
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/edri-io/edri/event"
)

// gatewayWith gives the same content for every file.
type gatewayWith string

func (g gatewayWith) OpenFile(context.Context, string, string, string, int64) io.ReadCloser {
	return io.NopCloser(strings.NewReader(string(g)))
}

func TestAFileIsReadOnlyIfItIsTheRequestsOwn(t *testing.T) {
	t.Parallel()
	file := File{Size: 3, SHA256: fmt.Sprintf("%x", sha256.Sum256([]byte("abc")))}
	for name, c := range map[string]struct {
		key, content string
		file         File
		want         string
	}{
		"its own":              {"key", "abc", file, "<nil>"},
		"other content":        {"key", "abd", file, "does not have its SHA-256"},
		"too short":            {"key", "ab", file, "does not have its SHA-256"},
		"of another request":   {"key", "abc", File{Size: 3, SHA256: strings.Repeat("0", 64)}, "not uploaded with this request"},
		"without any uploaded": {"", "abc", file, "not uploaded with this request"},
	} {
		d := &Delivery{}
		d.Data = fmt.Appendf(nil, `{"a":1,"b":[{"size":3,"sha256":%q}]}`, file.SHA256)
		if c.key != "" {
			d.Extensions = map[string]event.Value{FilesAttribute: event.String(c.key)}
		}
		content, err := c.file.Open(context.WithValue(context.WithValue(t.Context(), deliveryKey{}, d), clusterKey{}, gatewayWith(c.content)))
		if err == nil {
			_, err = io.ReadFull(content, make([]byte, 3)) // never asks for the end
		}
		if !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s: got %v, want %s", name, err, c.want)
		}
	}
	if _, err := file.Open(t.Context()); err == nil {
		t.Error("a file was opened outside a handler")
	}
}
