package main

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"github.com/edri-io/edri/internal/base/objects"
	"github.com/edri-io/edri/internal/base/objects/objectstest"
	"github.com/edri-io/edri/internal/format/feature"
)

// cutWriter breaks the connection after the first byte of the body.
type cutWriter struct{ http.ResponseWriter }

func (w cutWriter) Write(p []byte) (int, error) {
	w.ResponseWriter.Write(p[:1])
	http.NewResponseController(w.ResponseWriter).Flush()
	panic(http.ErrAbortHandler)
}

func TestARestoreOutlastsBrokenDownloads(t *testing.T) {
	t.Parallel()
	bucket := objectstest.Handler(sure(objects.Open(goldenArchive(t, feature.Archive), objects.S3Config{})))
	var asked sync.Map
	flaky := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, again := asked.LoadOrStore(r.URL.Path, true)
		if !again && r.Header.Get("Range") != "" {
			w = cutWriter{w}
		}
		bucket.ServeHTTP(w, r)
	}))
	defer flaky.Close()
	secret := filepath.Join(t.TempDir(), "bucket.key")
	if err := os.WriteFile(secret, []byte(objectstest.Secret), 0o600); err != nil {
		t.Fatal(err)
	}
	r := emptyMachine(t)
	r.says(exitOK, r.restoreInto(t.TempDir(), "--archive "+objectstest.Place(flaky.URL)+" --archive-secret "+secret))
}
