package client

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"time"

	"github.com/edri-io/edri/client/internal/transport"
	"github.com/edri-io/edri/internal/base/redact"
	"github.com/edri-io/edri/internal/base/textfile"
)

// tokenCacheTime is how long a token is cached if its file looks unchanged.
const tokenCacheTime = time.Second

// TokenFile returns a [Config.Token] that reads the token from a file. The file may be in UTF-8, or in UTF-16 with a
// byte-order mark, and may end with a newline. It is read again as soon as it changes. If the file then is unreadable
// or has no token, the previous token stays in use.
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
