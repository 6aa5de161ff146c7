package gateway_test

import (
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/gateway"
	"github.com/edri-io/edri/internal/base/slow"
)

func TestAMissingOrFullBucketIsTheSitesFault(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	file, err := os.Create(filepath.Join(t.TempDir(), "log"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = file.Close() })
	options := gateway.Options{Logger: slog.New(slog.NewTextHandler(file, nil))}
	s := openSite(t, options, map[string]string{"site.yaml": accountSite, "pages/who.html": "", "pages/form.html": ""})
	s.do(t, "POST", "/login", "name=no+name&password=x").want(t, 422) // which creates the bucket
	if err := s.cluster.DeleteBucket(t.Context(), "people"); err != nil {
		t.Fatal(err)
	}
	s.do(t, "POST", "/signup", loginOf("ann")).want(t, 500)
	s.do(t, "POST", "/login", loginOf("ann")).want(t, 500)
	if log, err := os.ReadFile(file.Name()); !strings.Contains(string(log), "does not exist") {
		t.Errorf("the log does not say why: %s, %v", log, err)
	}
	if _, err := s.cluster.CreateBucket(t.Context(), "people", client.BucketConfig{MaxKeys: 1}); err != nil {
		t.Fatal(err)
	}
	s.do(t, "POST", "/signup", loginOf("ann")).want(t, 500)
}
