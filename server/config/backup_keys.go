package config

import (
	"fmt"

	"github.com/edri-io/edri/internal/base/encryption"
)

// ReadBackupKeys returns nil if the node does not encrypt.
func (c *Config) ReadBackupKeys() (*encryption.Keys, error) {
	if c.BackupKey == "" {
		return nil, nil
	}
	var keys *encryption.Keys
	text, err := c.SecretsDir().Read(c.BackupKey)
	if err == nil {
		keys, err = encryption.ParseKeys(text)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: backup-key: %w", ErrConfig, err)
	}
	return keys, nil
}
