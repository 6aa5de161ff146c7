package main

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/edri-io/edri/internal/base/objects"
	"github.com/edri-io/edri/internal/base/objects/objectstest"
)

// serveVersionedBucket moves a node's archive from its folder into a bucket that has versioning. It sets
// BUCKET_URL to the server, and BUCKET_KEY to the file with the keys.
func serveVersionedBucket(ts *testscript.TestScript, settings map[string]string) {
	bucket := objectstest.Handler(sure(objects.Open(settings["archive"], objects.S3Config{})))
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Has("versioning") {
			io.WriteString(w, "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>")
			return
		}
		bucket.ServeHTTP(w, r)
	}))
	ts.Defer(server.Close)
	key := ts.MkAbs("secrets/bucket.key")
	ts.Check(os.Mkdir(filepath.Dir(key), 0o700))
	ts.Check(os.WriteFile(key, []byte(objectstest.Secret), 0o600))
	settings["archive"] = objectstest.Place(server.URL)
	settings["secrets"], settings["archive-secret"] = filepath.Split(key)
	ts.Setenv("BUCKET_URL", server.URL)
	ts.Setenv("BUCKET_KEY", key)
}
