package blobapi

import (
	"cmp"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/blobs"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/blob"
	"github.com/edri-io/edri/internal/format/blob/blobio"
	"github.com/edri-io/edri/server/api/internal/apierror"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
)

// Path is the prefix of the routes. Their bodies are exempt from the limit of requests.
const Path = "/v1/blobs/"

// patience is how long a request waits for a new leader. Its caller cannot repeat a single chunk.
const patience = 30 * time.Second

// route is a handler, and the permission that it needs for the rest of the path.
type route struct {
	verb   core.Verb
	object func(path string) string
	serve  func(w http.ResponseWriter, r *http.Request, store blobs.Store, path string) error
}

// Mount serves the routes under Path.
func Mount(s *backend.Service, mux *http.ServeMux) {
	byID := func(id string) string { return id }
	for pattern, route := range map[string]route{
		"PUT /v1/blobs/{path...}":    {core.Write, anyWithName, putBlob},
		"POST /v1/blobs/{path...}":   {core.Write, anyWithName, putBlob},
		"GET /v1/blobs/{path...}":    {core.Read, byID, getBlob},
		"DELETE /v1/blobs/{path...}": {core.Write, byID, deleteBlob},
	} {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			code := "ok"
			if err := route.serveAllowed(w, r, s); err != nil {
				e := s.Failures.Public(r.Context(), err)
				apierror.WriteProblem(w, apierror.NewProblem(e))
				code = apierror.StatusOf(e.Code).RPC.String()
			}
			s.Metrics.Requests.WithLabelValues(pattern, code).Inc()
		})
	}
}

// serveAllowed serves a request for as long as its caller has the permission, and the node runs.
func (route route) serveAllowed(w http.ResponseWriter, r *http.Request, s *backend.Service) error {
	path := r.PathValue("path")
	right := core.Right{Verb: route.verb, Object: core.Blobs, Name: route.object(path)}
	if err := auth.CallerOf(r.Context()).NeedsFresh(r.Context(), right); err != nil {
		return err
	}
	ctx, cancel := s.UntilStop(r.Context())
	defer cancel()
	ctx, stop := auth.WhileAllowed(ctx, right)
	defer stop()
	store := storeOf(s)
	store.Patience = patience
	if err := route.serve(w, r.WithContext(ctx), store, path); err != nil {
		return cmp.Or(auth.WhyCut(ctx), s.WhyEnded(err))
	}
	return nil
}

func putBlob(w http.ResponseWriter, r *http.Request, store blobs.Store, name string) error {
	o, err := optionsOf(r)
	if err != nil {
		return err
	}
	stored, err := blobio.Put(r.Context(), store, name, requestBody{r.Body}, o)
	if err != nil {
		return err
	}
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Location", (&url.URL{Path: Path + stored.ID}).EscapedPath())
	w.WriteHeader(http.StatusCreated)
	_ = json.NewEncoder(w).Encode(stored) // the caller is gone otherwise
	return nil
}

func optionsOf(r *http.Request) (blob.Options, error) {
	o := blob.Options{Type: r.Header.Get("Content-Type"), Size: max(r.ContentLength, 0)}
	if encoding := r.Header.Get("Content-Encoding"); encoding != "" && encoding != "identity" {
		return o, event.Errorf(event.CodeInvalid, "Content-Encoding %.40q: send the blob's bytes as they are", encoding)
	}
	if strings.HasPrefix(o.Type, "multipart/form-data") || r.Header.Get("Content-Range") != "" {
		return o, event.Errorf(event.CodeInvalid, "send the whole content as the body, without a form or a range")
	}
	query, err := url.ParseQuery(r.URL.RawQuery)
	if err != nil {
		return o, event.Errorf(event.CodeInvalid, "query: %v", err)
	}
	for name := range query {
		switch value := query.Get(name); name {
		case "ttl":
			o.TTL, err = time.ParseDuration(value)
			if err != nil || o.TTL <= 0 {
				return o, event.Errorf(event.CodeInvalid, "ttl %.40q: must be a positive duration, such as 24h", value)
			}
		case "with_run":
			o.WithRun = value
		case "sha256":
			o.SHA256 = value
		default:
			return o, event.Errorf(event.CodeInvalid, "unknown parameter %.40q; there are ttl, with_run and sha256", name)
		}
	}
	return o, nil
}

// requestBody blames the caller for a body that breaks off.
type requestBody struct{ io.Reader }

func (b requestBody) Read(p []byte) (int, error) {
	n, err := b.Reader.Read(p)
	if err != nil && !errors.Is(err, io.EOF) {
		err = event.Errorf(event.CodeInvalid, "the body broke off: %v", err)
	}
	return n, err
}

func getBlob(w http.ResponseWriter, r *http.Request, store blobs.Store, id string) error {
	content, err := blobio.Open(r.Context(), store, id)
	if err != nil {
		return err
	}
	defer content.Close()
	_, sha256, _ := blob.Split(id) // Open has checked the id
	h := w.Header()
	h.Set("Content-Type", content.Info().Type)
	h.Set("ETag", strconv.Quote(sha256))
	h.Set("Cache-Control", "private, no-cache")
	// Users choose the bytes and the type, so a browser must not run them as a page of this node.
	h.Set("Content-Disposition", "attachment")
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Content-Security-Policy", "sandbox")
	// If a read fails, the body is shorter than Content-Length, which every client reports.
	http.ServeContent(w, r, "", time.Time{}, content)
	return nil
}

func deleteBlob(w http.ResponseWriter, r *http.Request, store blobs.Store, id string) error {
	if err := store.Delete(r.Context(), id); err != nil {
		return err
	}
	w.WriteHeader(http.StatusNoContent)
	return nil
}
