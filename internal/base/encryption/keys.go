package encryption

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"filippo.io/age"

	"github.com/edri-io/edri/internal/base/textfile"
)

// ErrKey says that the key of an encrypted file was not given. The file may well be sound.
var ErrKey = errors.New("missing encryption key")

// KeyID is the beginning of the SHA-256 of a public key. The zero KeyID means "not encrypted".
type KeyID [4]byte

// String returns 8 hexadecimal digits.
func (id KeyID) String() string { return hex.EncodeToString(id[:]) }

// IsZero reports whether the id means "not encrypted".
func (id KeyID) IsZero() bool { return id == KeyID{} }

// Keys are the keys of a key file. The first key encrypts, and all keys decrypt. A nil *Keys has no key.
type Keys struct {
	recipient  age.Recipient
	identities []age.Identity
	ids        []KeyID
}

// NewKey returns the text of a key file with a new key.
func NewKey() (string, error) {
	//lint:ignore SA1019 The manual and stored backups use X25519 keys, which the age command of every release reads.
	identity, err := age.GenerateX25519Identity()
	if err != nil {
		return "", err
	}
	return fmt.Sprintf("# key id: %s\n%s\n", idOf(identity), identity), nil
}

func idOf(identity *age.X25519Identity) KeyID {
	sum := sha256.Sum256([]byte(identity.Recipient().String()))
	return KeyID(sum[:])
}

// ParseKeys reads the text of a key file. An error never quotes the text.
func ParseKeys(text string) (*Keys, error) {
	keys := &Keys{}
	for i, line := range strings.Split(text, "\n") {
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' {
			continue
		}
		identity, err := age.ParseX25519Identity(line)
		if err != nil {
			return nil, fmt.Errorf("line %d is not an X25519 secret key of age; create a key with 'edri archive keygen'", i+1)
		}
		if keys.recipient == nil {
			keys.recipient = identity.Recipient()
		}
		keys.identities = append(keys.identities, identity)
		keys.ids = append(keys.ids, idOf(identity))
	}
	if keys.recipient == nil {
		return nil, errors.New("the file has no key; create a key with 'edri archive keygen'")
	}
	return keys, nil
}

// ReadKeys reads a key file. For an empty path, it returns nil.
func ReadKeys(path string) (*Keys, error) {
	if path == "" {
		return nil, nil
	}
	if IsKey(path) {
		return nil, errors.New("give the path of a key file, and not the key itself")
	}
	text, err := os.ReadFile(path)
	if err == nil {
		text, err = textfile.Decode(text)
	}
	var keys *Keys
	if err == nil {
		keys, err = ParseKeys(string(text))
	}
	if err != nil {
		return nil, fmt.Errorf("read the key file %s: %w", path, err)
	}
	return keys, nil
}

// IsKey reports whether a text contains a secret key, which no error may quote.
func IsKey(text string) bool { return strings.Contains(text, "AGE-SECRET-KEY-") }

// Current returns the id of the key that encrypts. Without keys, the id is zero.
func (k *Keys) Current() KeyID {
	if k == nil {
		return KeyID{}
	}
	return k.ids[0]
}

// Check returns ErrKey if these keys cannot decrypt a file that has this key id.
func (k *Keys) Check(id KeyID) error {
	switch {
	case id.IsZero(), k != nil && slices.Contains(k.ids, id):
		return nil
	case k == nil:
		return fmt.Errorf("%w %s: no key file is given", ErrKey, id)
	}
	return fmt.Errorf("%w %s: the key file has only %v", ErrKey, id, k.ids)
}
