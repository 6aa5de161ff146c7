package gateway

import (
	"log/slog"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/edri-io/edri/gateway/internal/sitedef"
	"github.com/edri-io/edri/internal/base/warnings"
)

func TestEachVersionOfASiteWarnsOnceUnlessItSilencesTheCode(t *testing.T) {
	var logged strings.Builder
	dir := t.TempDir()
	h, err := Open(nil, dir, Options{Develop: true, Logger: slog.New(slog.NewTextHandler(&logged, nil))})
	if err != nil {
		t.Fatal(err)
	}
	defer h.Close()
	ofHub := warnings.Reporter{Logger: slog.New(hubLog{h.logger.Handler(), h})}
	proxied := httptest.NewRequest("GET", "/", nil)
	proxied.Header.Set("X-Forwarded-For", "127.0.0.1")
	for text, want := range map[string]int{"name: shop": 2, "silence: [no-such-code]": 2, "silence: [untrusted-proxy, hidden-stream]": 0} {
		if err := os.WriteFile(filepath.Join(dir, sitedef.SiteFile), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		site, err := Load(dir)
		if err != nil {
			t.Fatal(err)
		}
		h.serve(site)
		logged.Reset()
		for range 2 {
			h.serving.Load().warnOfUnnamedProxy(proxied, "one rate")
		}
		ofHub.Warn(warnings.HiddenStream, "hidden")
		if strings.Count(logged.String(), " code=") != want {
			t.Errorf("%s: logged %q, want %d warnings", text, &logged, want)
		}
	}
}
