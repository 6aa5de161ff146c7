package console

import (
	"compress/gzip"
	"context"
	"io"
	"log/slog"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/server/console/internal/search"
	"github.com/edri-io/edri/server/console/internal/show"
	"github.com/edri-io/edri/server/console/internal/ui"
)

// Base begins every path of the console.
const Base = show.Base

// policy lets a page load only the console's own files, and keeps it out of frames.
const policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; " +
	"form-action 'self'; base-uri 'none'; frame-ancestors 'none'"

// Config says with whose rights the console works. Set either Client or Connect.
type Config struct {
	// Client serves every visitor.
	Client *client.Client
	// Private admits only the browser that opens the address of Handler.Invitation. It goes with Client.
	Private bool

	// Connect returns a client with the rights of a token, or of anonymous if the token is empty.
	// The console calls it for each request, and closes the client afterwards.
	Connect func(token string) (*client.Client, error)
	// Issuer lets people log in by OpenID. It goes with Connect. Default: only tokens.
	Issuer Issuer
	// Sessions makes a logout final. It goes with Connect. Without it, a logout only deletes the cookie.
	Sessions Sessions

	// Logger gets the console's own faults. Default: none.
	Logger *slog.Logger
}

// Issuer is an OpenID issuer that offers the code flow with PKCE.
type Issuer interface {
	// LoginURL returns the issuer's page that asks the person, and then sends the browser to redirect.
	LoginURL(ctx context.Context, redirect, state, verifier string) (string, error)
	// Exchange returns the token for a code.
	Exchange(ctx context.Context, redirect, code, verifier string) (token string, err error)
}

// Sessions keeps a secret for each session, which all nodes know until the session ends.
type Sessions interface {
	// Begin returns the secret of a new session.
	Begin(ctx context.Context, id [32]byte, principal string) (secret string, err error)
	// Secret fails with the code unauthenticated if the session has ended.
	Secret(ctx context.Context, id [32]byte) (string, error)
	// End may be repeated.
	End(ctx context.Context, id [32]byte) error
}

// Handler serves the paths that begin with Base. It starts no goroutine that outlives a request.
type Handler struct {
	cfg      Config
	routes   http.Handler
	clicks   clicks
	shared   ui.Shared
	searches *search.Table

	// A private console trades its code for its secret, once.
	code, secret string
	codeUsed     atomic.Bool
}

// New returns a console.
func New(cfg Config) *Handler {
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	h := &Handler{cfg: cfg, code: randomText(), secret: randomText(), searches: search.NewTable()}
	h.shared = ui.Shared{Catalog: newCatalog(h.searches)}
	mux := http.NewServeMux()
	mux.HandleFunc("GET "+show.Base+"static/{version}/{name}", serveStatic)
	mux.HandleFunc("GET "+show.Base+"login", h.serveLoginPage)
	mux.HandleFunc("GET "+show.Base+"callback", h.serveShell)
	mux.HandleFunc("POST "+show.Base+"login", h.login)
	mux.HandleFunc("POST "+show.Base+"openid", h.beginOpenID)
	mux.HandleFunc("POST "+show.Base+"logout", h.logout)
	mux.HandleFunc("GET "+show.Base+"do/{action}", h.serveDialog)
	mux.HandleFunc("POST "+show.Base+"ask/{action}", h.serveDialog) // proxies refuse an address with many arguments
	mux.HandleFunc("POST "+show.Base+"do/{action}", h.serveAction)
	mux.HandleFunc("POST "+show.Base+"command/{action}", h.serveCommand)
	mux.HandleFunc("GET "+show.Base+"download/{name}", h.serveDownload)
	mux.HandleFunc("GET "+show.Base+"{page...}", h.servePage)
	h.routes = http.NewCrossOriginProtection().Handler(mux)
	return h
}

// ServeHTTP implements http.Handler.
func (h *Handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	header := w.Header()
	header.Set("Content-Security-Policy", policy)
	header.Set("Referrer-Policy", "no-referrer")
	header.Set("X-Content-Type-Options", "nosniff")
	header.Set("Cross-Origin-Resource-Policy", "same-origin")
	header.Set("Cross-Origin-Opener-Policy", "same-origin")
	header.Set("Cache-Control", "no-store")
	header.Set("Edri-Console", static().version)                                                 // tells the script that no proxy has answered instead
	if hostname := (&url.URL{Host: r.Host}).Hostname(); h.cfg.Private && !isLoopback(hostname) { // DNS rebinding; see api.GuardHostnames
		http.Error(w, "open the console at 127.0.0.1 or localhost", http.StatusForbidden)
		return
	}
	h.routes.ServeHTTP(w, r)
}

var compressors = sync.Pool{New: func() any {
	z, _ := gzip.NewWriterLevel(io.Discard, gzip.BestSpeed) // the level is valid
	return z
}}

func acceptsGzip(r *http.Request) bool {
	return strings.Contains(r.Header.Get("Accept-Encoding"), "gzip")
}

// writeHTML ignores errors: a browser that is gone needs no answer.
func writeHTML(w http.ResponseWriter, r *http.Request, status int, html string) {
	html = withBrowserLinks(r, html)
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	if !acceptsGzip(r) {
		w.WriteHeader(status)
		_, _ = io.WriteString(w, html)
		return
	}
	w.Header().Set("Content-Encoding", "gzip")
	w.WriteHeader(status)
	z := compressors.Get().(*gzip.Writer)
	defer compressors.Put(z)
	z.Reset(w)
	_, _ = io.WriteString(z, html)
	_ = z.Close()
	z.Reset(io.Discard)
}
