package objects_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/lifecycle"

	"github.com/edri-io/edri/integration/guide"
	"github.com/edri-io/edri/integration/outside"
	"github.com/edri-io/edri/internal/base/objects"
	"github.com/edri-io/edri/internal/base/slow"
)

func manualsLifecycleRule(t *testing.T) *lifecycle.Configuration {
	page, err := guide.Text("../../../docs/operate/backup/archive.md")
	if err != nil {
		t.Fatal(err)
	}
	_, block, _ := strings.Cut(string(page), "```json")
	decoder := json.NewDecoder(strings.NewReader(block))
	decoder.DisallowUnknownFields()
	var rule lifecycle.Configuration
	if err := decoder.Decode(&rule); err != nil {
		t.Fatal(err)
	}
	return &rule
}

func TestTheManualsLifecycleRuleEndsTheWarningAboutVersions(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	server := outside.S3(t)
	admin, err := minio.New(strings.TrimPrefix(server.URL, "http://"), &minio.Options{Creds: credentials.NewStaticV4(server.AccessKey, server.SecretKey, "")})
	if err != nil {
		t.Fatal(err)
	}
	store := open(t, "s3://"+server.Bucket+"/edri", objects.S3Config{Endpoint: server.URL, AccessKey: server.AccessKey, SecretKey: server.SecretKey})
	expect := func(want bool, err error) {
		t.Helper()
		if got := objects.KeepsVersions(t.Context(), store); err != nil || got != want {
			t.Fatalf("got %v, %v; want %v", got, err, want)
		}
	}
	expect(false, nil)
	expect(true, admin.EnableVersioning(t.Context(), server.Bucket))
	expect(false, admin.SetBucketLifecycle(t.Context(), server.Bucket, manualsLifecycleRule(t)))
}
