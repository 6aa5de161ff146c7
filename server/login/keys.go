package login

import (
	"crypto"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/go-jose/go-jose/v4"
)

// maxHolders bounds the tokens whose signatures need no second check.
const maxHolders = 4096

// keys are those of an issuer at a time, and the holders of the tokens that they have signed.
type keys struct {
	document []byte // as the issuer sent it
	ids      []string
	static   oidc.StaticKeySet

	mu      sync.RWMutex
	holders map[string]holder
}

type holder struct {
	name    string
	ends    time.Time
	profile Profile
}

// parseKeys reads a set of JSON web keys. It leaves out keys that sign nothing, and keys that it cannot
// read, as RFC 7517 asks: the set still says which keys are retired. skipped has an error for each of these.
func parseKeys(document []byte) (k *keys, skipped []error, err error) {
	var set struct {
		Keys []json.RawMessage `json:"keys"`
	}
	if err := json.Unmarshal(document, &set); err != nil {
		return nil, nil, fmt.Errorf("read keys: %w", err)
	}
	if len(set.Keys) == 0 {
		return nil, nil, errors.New("the issuer's answer has no keys")
	}
	k = &keys{document: document}
	for n, encoded := range set.Keys {
		var key jose.JSONWebKey
		if err := key.UnmarshalJSON(encoded); err != nil {
			skipped = append(skipped, fmt.Errorf("key %d: %w", n+1, err))
			continue
		}
		if key.Use != "" && key.Use != "sig" || !key.IsPublic() {
			continue
		}
		k.ids = append(k.ids, key.KeyID)
		k.static.PublicKeys = append(k.static.PublicKeys, crypto.PublicKey(key.Key))
	}
	return k, skipped, nil
}

// has reports whether there is a key with an id; a token need not name its key.
func (k *keys) has(id string) bool {
	return id == "" && len(k.ids) > 0 || slices.Contains(k.ids, id)
}

func (k *keys) holder(token string) (holder, bool) {
	k.mu.RLock()
	defer k.mu.RUnlock()
	h, found := k.holders[token]
	return h, found
}

func (k *keys) remember(token string, h holder) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.holders == nil || len(k.holders) >= maxHolders {
		k.holders = map[string]holder{}
	}
	k.holders[token] = h
}
