package client

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"time"

	"github.com/edri-io/edri/internal/base/redact"
	"github.com/edri-io/edri/internal/base/textfile"
)

// tokenCacheTime is how long a token is cached before its file is read again.
const tokenCacheTime = time.Second

// TokenFile returns a [Config.Token] that reads the token from a file. The file may be in UTF-8 or UTF-16, and may end
// with a newline. It is read again within a second of a change. If the file then is unreadable or has no token, the
// previous token stays in use.
func TokenFile(path string) (func(context.Context) (string, error), error) {
	token, err := readToken(path)
	if err != nil {
		return nil, err
	}
	var mu sync.Mutex
	read := time.Now()
	return func(context.Context) (string, error) {
		mu.Lock()
		defer mu.Unlock()
		if time.Since(read) >= tokenCacheTime {
			read = time.Now()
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
	if err := checkToken(token); err != nil {
		return "", fmt.Errorf("read token from %s: %w", path, err)
	}
	return token, nil
}
