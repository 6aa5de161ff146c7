package connector

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/edri-io/edri/internal/base/encryption"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/router/links"
)

func TestALinkNeverSendsAnEncryptionKeyAsItsToken(t *testing.T) {
	t.Parallel()
	file, err := encryption.NewKey()
	if err != nil {
		t.Fatal(err)
	}
	_, key, _ := strings.Cut(strings.TrimSpace(file), "\n") // without the comment, the key looks like a token
	n := &line{
		link:  &links.Link{Config: links.Config{To: []string{"127.0.0.1"}, Token: "backup.key"}},
		token: func() (string, error) { return key, nil },
	}
	_, err = n.prepare(httptest.NewRequest(http.MethodPost, rpcnames.LinksGreetProcedure, nil), 0)
	if err == nil || !strings.Contains(err.Error(), "is an encryption key") {
		t.Errorf("got %v, want a refusal", err)
	}
}
