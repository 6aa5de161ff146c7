package objectstest

import (
	"bytes"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"path"
	"strings"
	"syscall"
	"time"

	"github.com/edri-io/edri/internal/base/objects"
)

// Secret is the text of a secret's file. Handler accepts any keys.
const Secret = "AWS_ACCESS_KEY_ID=test\nAWS_SECRET_ACCESS_KEY=test\n"

const bucket = "archive"

// Place returns the URL of the bucket that Handler serves at serverURL.
func Place(serverURL string) string {
	return "s3://" + bucket + "?region=test&endpoint=" + serverURL
}

// Handler serves a store with the four S3 calls that package objects makes.
func Handler(store objects.Store) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if err := serve(store, w, r); err != nil {
			status, code := answerTo(err)
			w.WriteHeader(status)
			fmt.Fprintf(w, "<Error><Code>%s</Code><Message>%s</Message></Error>", code, http.StatusText(status))
		}
	})
}

func serve(store objects.Store, w http.ResponseWriter, r *http.Request) error {
	name := strings.TrimPrefix(r.URL.Path, "/"+bucket+"/")
	switch {
	case name == "":
		return serveList(store, w, r)
	case r.Method == http.MethodPut:
		data, err := io.ReadAll(r.Body)
		if err != nil {
			return err
		}
		return store.Put(r.Context(), name, bytes.NewReader(data), int64(len(data)))
	case r.Method == http.MethodDelete:
		if err := store.Delete(r.Context(), name); err != nil {
			return err
		}
		w.WriteHeader(http.StatusNoContent)
		return nil
	}
	var first, last int64
	if _, err := fmt.Sscanf(r.Header.Get("Range"), "bytes=%d-%d", &first, &last); err != nil {
		return err
	}
	data, err := store.Get(r.Context(), name, first, last-first+1)
	if err != nil {
		return err
	}
	w.Header().Set("Last-Modified", time.Now().UTC().Format(http.TimeFormat))
	w.WriteHeader(http.StatusPartialContent)
	_, _ = w.Write(data) // the client may be gone
	return nil
}

func serveList(store objects.Store, w http.ResponseWriter, r *http.Request) error {
	list, err := store.List(r.Context(), path.Clean(r.FormValue("prefix")))
	if err != nil {
		return err
	}
	type entry struct {
		Key, StorageClass string
		Size              int64
	}
	var result struct {
		XMLName  xml.Name `xml:"ListBucketResult"`
		Contents []entry
	}
	for _, o := range list {
		class := "STANDARD"
		if o.Frozen {
			class = "GLACIER"
		}
		if !o.Unfinished && o.Name > r.FormValue("start-after") {
			result.Contents = append(result.Contents, entry{Key: o.Name, StorageClass: class, Size: o.Size})
		}
	}
	return xml.NewEncoder(w).Encode(result)
}

func answerTo(err error) (status int, code string) {
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return http.StatusNotFound, "NoSuchKey"
	case errors.Is(err, fs.ErrPermission):
		return http.StatusForbidden, "AccessDenied"
	case errors.Is(err, objects.ErrFrozen):
		return http.StatusForbidden, "InvalidObjectState"
	case errors.Is(err, io.ErrUnexpectedEOF):
		return http.StatusRequestedRangeNotSatisfiable, "InvalidRange"
	case errors.Is(err, syscall.ENOSPC):
		return http.StatusInsufficientStorage, "StorageFull"
	}
	return http.StatusServiceUnavailable, "ServiceUnavailable"
}
