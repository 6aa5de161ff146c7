package login

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"time"

	"golang.org/x/oauth2"

	"github.com/edri-io/edri/store"
)

const (
	fetchInterval = 5 * time.Minute
	fetchTimeout  = 5 * time.Second
	// fetchPause is the least time between two questions to the issuer, whatever tokens come.
	fetchPause = 10 * time.Second
	// maxDocument is more than any issuer's document has.
	maxDocument = 1 << 20
)

// Run fetches the issuer's keys again and again until ctx ends.
func (i *Issuer) Run(ctx context.Context) {
	ticker := time.NewTicker(fetchPause)
	defer ticker.Stop()
	for {
		i.fetchAfter(i.interval())
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
	}
}

// interval is how long the present keys stay unless a token names another one.
func (i *Issuer) interval() time.Duration {
	if len(i.keys.Load().ids) == 0 {
		return fetchPause
	}
	return fetchInterval
}

// fetchSoon fetches the keys, unless that was tried a moment ago, and returns when that is done.
func (i *Issuer) fetchSoon() { i.fetchAfter(fetchPause) }

// fetchAfter fetches the keys unless the issuer was asked within the pause.
func (i *Issuer) fetchAfter(pause time.Duration) {
	i.fetching.Lock()
	defer i.fetching.Unlock()
	if !i.asked.IsZero() && time.Since(i.asked) < pause {
		return
	}
	i.asked = time.Now()
	if err := i.fetch(); err != nil {
		i.cfg.Logger.Warn("the keys of the OpenID issuer could not be fetched; the last ones stay in force", "issuer", i.cfg.Issuer, "error", err)
	}
}

func (i *Issuer) fetch() error {
	document, err := i.get(strings.TrimSuffix(i.cfg.Issuer, "/") + "/.well-known/openid-configuration")
	if err != nil {
		return err
	}
	var about struct {
		Issuer string `json:"issuer"`
		Keys   string `json:"jwks_uri"`
		Login  string `json:"authorization_endpoint"`
		Token  string `json:"token_endpoint"`
	}
	if err := json.Unmarshal(document, &about); err != nil {
		return fmt.Errorf("read the issuer's description: %w", err)
	}
	if about.Issuer != i.cfg.Issuer {
		return fmt.Errorf("the issuer calls itself %q", about.Issuer)
	}
	i.endpoint.Store(&oauth2.Endpoint{AuthURL: about.Login, TokenURL: about.Token})
	if document, err = i.get(about.Keys); err != nil {
		return err
	}
	if bytes.Equal(document, i.keys.Load().document) {
		return nil
	}
	fetched, skipped, err := parseKeys(document)
	if err != nil {
		return err
	}
	if len(skipped) > 0 || len(fetched.ids) == 0 {
		i.cfg.Logger.Warn("the OpenID issuer has keys that this node cannot use", "issuer", i.cfg.Issuer, "usable", len(fetched.ids), "error", errors.Join(skipped...))
	}
	i.keys.Store(fetched)
	return i.writeFile(document)
}

func (i *Issuer) get(url string) ([]byte, error) {
	response, err := i.web.Get(url)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("get %s: %s", url, response.Status)
	}
	return io.ReadAll(io.LimitReader(response.Body, maxDocument))
}

// stayEncrypted follows no redirect from TLS to plain text.
func stayEncrypted(next *http.Request, before []*http.Request) error {
	if before[0].URL.Scheme == "https" && next.URL.Scheme != "https" || len(before) > 5 {
		return errors.New("redirected to plain text, or too often")
	}
	return nil
}

// saved is the file of an issuer's keys.
type saved struct {
	Issuer string          `json:"issuer"`
	Keys   json.RawMessage `json:"keys"`
}

// readFile returns the keys of the file, none if it is another issuer's or cannot be read: the issuer
// has them.
func (i *Issuer) readFile() *keys {
	var file saved
	b, err := os.ReadFile(i.cfg.File)
	if err == nil {
		err = json.Unmarshal(b, &file)
	}
	if err == nil && file.Issuer == i.cfg.Issuer {
		if k, _, err := parseKeys(file.Keys); err == nil {
			return k
		}
	}
	return &keys{}
}

func (i *Issuer) writeFile(document []byte) error {
	b, err := json.Marshal(saved{Issuer: i.cfg.Issuer, Keys: document})
	if err != nil {
		return fmt.Errorf("encode keys: %w", err)
	}
	return store.WriteFileAtomic(nil, i.cfg.File, b)
}
