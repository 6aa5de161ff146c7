package certs

import (
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/internal/pki"
)

// replacedPrefix begins the names of the certificates whose keys a renewal has replaced.
const replacedPrefix = "replaced-"

// Key is the key of a certificate, as the cluster names it.
type Key struct {
	Hash  [sha256.Size]byte
	Owner string // such as "node n1"; empty if no certificate is known
	Path  string // the certificate's file; empty if no certificate is known

	IsAuthority bool
}

// KeyOf returns the key that a text names. The text is the path of a certificate or its folder, a key's hash, or a
// certificate's fingerprint. KeyOf looks for the certificate of a hash or fingerprint in the subfolders of root.
func KeyOf(text, root string) (Key, error) {
	if b, err := hex.DecodeString(text); err == nil && len(b) == sha256.Size {
		return findKey([sha256.Size]byte(b), root), nil
	}
	path := text
	if info, err := os.Stat(path); err != nil {
		return Key{}, cli.Usagef("%q is neither a key hash (64 hex digits) nor the path of a certificate: %w", text, err)
	} else if info.IsDir() {
		files, err := pki.In(path)
		if err != nil {
			return Key{}, err
		}
		path = files.Cert
	}
	certs, err := pki.ReadCertificates(path)
	if err != nil {
		return Key{}, err
	}
	return keyIn(path, certs[0]), nil
}

// ReplacedKeys returns the keys that renewals have replaced in a folder. Any other path has none.
func ReplacedKeys(dir string) ([]Key, error) {
	entries, _ := os.ReadDir(dir) // KeyOf has reported a folder that cannot be read
	var keys []Key
	for _, entry := range entries {
		if !strings.HasPrefix(entry.Name(), replacedPrefix) {
			continue
		}
		path := filepath.Join(dir, entry.Name())
		certs, err := pki.ReadCertificates(path)
		if err != nil {
			return nil, err
		}
		keys = append(keys, keyIn(path, certs[0]))
	}
	return keys, nil
}

func findKey(hash [sha256.Size]byte, root string) Key {
	paths, _ := filepath.Glob(filepath.Join(root, "*", "*.crt")) // the pattern is valid
	for _, path := range paths {
		certs, err := pki.ReadCertificates(path)
		if err == nil && (pki.KeyHash(certs[0]) == hash || sha256.Sum256(certs[0].Raw) == hash) {
			return keyIn(path, certs[0])
		}
	}
	return Key{Hash: hash}
}

func keyIn(path string, cert *x509.Certificate) Key {
	shown := infoOf(path, cert, nil)
	return Key{Hash: pki.KeyHash(cert), Owner: shown.Owner(), Path: path, IsAuthority: shown.Kind == "authority"}
}

// replacedFile keeps a certificate whose key is replaced, so that the key can be revoked later.
func replacedFile(dir string, cert *x509.Certificate) pki.File {
	hash := pki.KeyHash(cert)
	return pki.PublicFile(filepath.Join(dir, fmt.Sprintf("%s%x.crt", replacedPrefix, hash[:8])), cert)
}
