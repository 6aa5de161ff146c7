package client

import (
	"crypto/tls"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"sync"

	"github.com/edri-io/edri/internal/pki"
)

// TLSFolder returns a [Config.TLS] with the certificates of a folder that `edri certs` made. The folder has ca.crt, and
// either client.crt and client.key or a node's certificate and key. A client with a token needs only ca.crt. The
// files are read again for each connection. If the new files do not match each other, the previous certificates stay in
// use.
func TLSFolder(dir string) (func() (*tls.Config, error), error) {
	files, err := pki.In(dir)
	if errors.Is(err, pki.ErrNoCertificate) {
		alone := pki.Files{CA: filepath.Join(dir, pki.AuthorityFile)}
		if _, missing := os.Stat(alone.CA); missing == nil {
			files, err = alone, nil
		}
	}
	if err != nil {
		return nil, err
	}
	credentials, err := pki.Open(files, slog.New(slog.DiscardHandler))
	if err != nil {
		return nil, err
	}
	var mu sync.Mutex
	return func() (*tls.Config, error) {
		mu.Lock()
		defer mu.Unlock()
		// Do not wait for the periodic reload: the old key may already be revoked.
		if now, err := pki.Open(files, slog.New(slog.DiscardHandler)); err == nil {
			credentials = now
		}
		return credentials.ClientConfig(""), nil
	}, nil
}
