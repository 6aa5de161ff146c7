package server

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/edri-io/edri/internal/base/encryption"
)

// ErrMissingKey says that a backup or an archive is encrypted with a key that was not given.
var ErrMissingKey = encryption.ErrKey

// readBackupKeys returns nil if the node does not encrypt.
func (c *Config) readBackupKeys() (*encryption.Keys, error) {
	if c.BackupKey == "" {
		return nil, nil
	}
	var keys *encryption.Keys
	text, err := c.secretsDir().Read(c.BackupKey)
	if err == nil {
		keys, err = encryption.ParseKeys(text)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: backup-key: %w", ErrConfig, err)
	}
	return keys, nil
}

// checkEncryption refuses a backup by its first bytes if the keys cannot decrypt it. A caller with keys expects
// encryption, so an unencrypted backup is refused too.
func checkEncryption(head []byte, keys *encryption.Keys) error {
	if encryption.IsEncrypted(bytes.NewReader(head)) {
		return keys.CheckHeader(head)
	}
	if keys != nil {
		return errors.New("a key file is given, but the node does not encrypt backups; give each node the setting backup-key")
	}
	return nil
}
