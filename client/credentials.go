package client

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/edri-io/edri/client/internal/transport"
	"github.com/edri-io/edri/internal/base/redact"
	"github.com/edri-io/edri/internal/base/textfile"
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

// tokenCacheTime is how long a token is cached if its file looks unchanged.
const tokenCacheTime = time.Second

// TokenFile returns a [Config.Token] that reads the token from a file. The file may be in UTF-8 or UTF-16, and may end
// with a newline. It is read again as soon as it changes. If the file then is unreadable or has no token, the
// previous token stays in use.
func TokenFile(path string) (func(context.Context) (string, error), error) {
	token, err := readToken(path)
	if err != nil {
		return nil, err
	}
	var mu sync.Mutex
	read := time.Now()
	var seen os.FileInfo
	return func(context.Context) (string, error) {
		info, err := os.Stat(path)
		mu.Lock()
		defer mu.Unlock()
		changed := err == nil && info.Mode().IsRegular() &&
			(!os.SameFile(info, seen) || !info.ModTime().Equal(seen.ModTime()) || info.Size() != seen.Size())
		if changed || time.Since(read) >= tokenCacheTime {
			read, seen = time.Now(), info
			if now, err := readToken(path); err == nil {
				token = now
			}
		}
		return token, nil
	}, nil
}

func readToken(path string) (string, error) {
	text, err := os.ReadFile(path)
	if err != nil && redact.HasToken(path) {
		return "", errors.New("read token: the name of the file is a token itself; write the token into a file, or put it in EDRI_TOKEN")
	}
	if err != nil {
		return "", fmt.Errorf("read token: %w", err)
	}
	if text, err = textfile.Decode(text); err != nil {
		return "", fmt.Errorf("read token from %s: %w", path, err)
	}
	token := string(bytes.TrimSpace(text))
	if err := transport.CheckToken(token); err != nil {
		return "", fmt.Errorf("read token from %s: %w", path, err)
	}
	return token, nil
}
