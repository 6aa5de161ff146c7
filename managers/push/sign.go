package push

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"strings"
)

// maxKeys is how many keys a secret may have. A rotation needs two.
const maxKeys = 4

var errKey = errors.New("must have one to four lines, each with whsec_ and a key in base64; make a key with 'echo whsec_$(openssl rand -base64 32)'")

// parseKeys reads the keys of a secret, in the form of Standard Webhooks. The prefix is optional, as in its libraries.
func parseKeys(text string) (keys [][]byte, _ error) {
	for line := range strings.Lines(text) {
		if line = strings.TrimSpace(line); line == "" {
			continue
		}
		key, err := base64.RawStdEncoding.DecodeString(strings.TrimRight(strings.TrimPrefix(line, "whsec_"), "="))
		if err != nil || len(key) == 0 || len(keys) == maxKeys {
			return nil, errKey
		}
		keys = append(keys, key)
	}
	if len(keys) == 0 {
		return nil, errKey
	}
	return keys, nil
}

// sign returns the header webhook-signature, which has a signature for each key.
func sign(keys [][]byte, id, timestamp string, body []byte) string {
	signatures := make([]string, len(keys))
	for i, key := range keys {
		mac := hmac.New(sha256.New, key)
		mac.Write([]byte(id + "." + timestamp + "."))
		mac.Write(body)
		signatures[i] = "v1," + base64.StdEncoding.EncodeToString(mac.Sum(nil))
	}
	return strings.Join(signatures, " ")
}
