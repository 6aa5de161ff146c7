package objects_test

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/edri-io/edri/internal/base/objects"
	"github.com/edri-io/edri/internal/base/objects/objectstest"
)

func TestABucketMayDemandServerSideEncryption(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		parameters, demanded string
		works                bool
	}{
		{"", "AES256", false},
		{"&sse=AES256", "AES256", true},
		{"&sse=aws:kms", "aws:kms", true},
		{"&sse=aws:kms&sse-key=alias/edri", "aws:kms alias/edri", true},
		{"&sse=yes", "", false},
		{"&sse-key=alias/edri", "", false},
	} {
		const header = "X-Amz-Server-Side-Encryption"
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if strings.TrimSpace(r.Header.Get(header)+" "+r.Header.Get(header+"-Aws-Kms-Key-Id")) != test.demanded {
				w.WriteHeader(http.StatusForbidden)
			}
		}))
		store, err := objects.Open(objectstest.Place(server.URL)+test.parameters, objects.S3Config{AccessKey: "test", SecretKey: "test"})
		if err == nil {
			err = store.Put(t.Context(), "a", strings.NewReader("x"), 1)
		}
		server.Close()
		if (err == nil) != test.works {
			t.Errorf("%+v: got %v", test, err)
		}
	}
}
