package webhook

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"slices"
	"strings"
)

// maxKeys is how many keys a secret may have. A rotation needs two.
const maxKeys = 4

var (
	errTextKeys     = errors.New("must have one to four lines, each with a secret of the sender")
	errStandardKeys = errors.New("must have one to four lines, each with whsec_ and a key in base64; make a key with 'echo whsec_$(openssl rand -base64 32)'")
)

// Keys are the keys of one secret. Each makes a valid signature.
type Keys [][]byte

// textKeys takes each line of a secret as a key.
func textKeys(secret string) (keys Keys, _ error) {
	for line := range strings.Lines(secret) {
		if key := strings.TrimSpace(line); key != "" {
			keys = append(keys, []byte(key))
		}
	}
	if len(keys) == 0 || len(keys) > maxKeys {
		return nil, errTextKeys
	}
	return keys, nil
}

// StandardKeys reads a secret in the form of Standard Webhooks. The prefix is optional, as in its libraries.
func StandardKeys(secret string) (Keys, error) {
	keys, err := textKeys(secret)
	if err != nil {
		return nil, errStandardKeys
	}
	for i, line := range keys {
		text := strings.TrimPrefix(string(line), "v1,") // some senders show the signature's version too
		keys[i], err = base64.RawStdEncoding.DecodeString(strings.TrimRight(strings.TrimPrefix(text, "whsec_"), "="))
		if err != nil || len(keys[i]) == 0 {
			return nil, errStandardKeys
		}
	}
	return keys, nil
}

// Sign returns the header Webhook-Signature, which has a signature for each key.
func (k Keys) Sign(id, timestamp string, body []byte) string {
	signatures := make([]string, len(k))
	for i, key := range k {
		signatures[i] = standardSignature(sum(key, id+"."+timestamp+".", body))
	}
	return strings.Join(signatures, " ")
}

func standardSignature(mac []byte) string { return "v1," + base64.StdEncoding.EncodeToString(mac) }

// match reports whether a key has made one of the signatures. format writes a signature as the sender does.
func (k Keys) match(signatures []string, format func(mac []byte) string, prefix string, body []byte) bool {
	return slices.ContainsFunc(k, func(key []byte) bool {
		want := []byte(format(sum(key, prefix, body)))
		return slices.ContainsFunc(signatures, func(got string) bool { return hmac.Equal([]byte(got), want) })
	})
}

func sum(key []byte, prefix string, body []byte) []byte {
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte(prefix))
	mac.Write(body)
	return mac.Sum(nil)
}
