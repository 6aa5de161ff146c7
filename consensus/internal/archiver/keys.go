package archiver

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/encryption"
)

// checkKeys fails if this node cannot decrypt a base backup of the cluster, or of a cluster from which it was restored.
// So a node with a forgotten or replaced key file writes and deletes nothing.
func (t *Term) checkKeys(ctx context.Context) error {
	v := t.View()
	settings, err := v.Archive()
	v.Close()
	if err != nil {
		return err
	}
	return t.explainKey(t.archiver.kept.CheckKeys(ctx, slices.Concat(settings.Earlier, []event.Epoch{t.Epoch})))
}

// checkKey returns an error if this node lacks the encryption key with the given id.
func (c *Config) checkKey(id encryption.KeyID) error { return c.explainKey(c.Keys.Check(id)) }

// explainKey extends an error about a missing encryption key with advice on how to fix it.
func (c *Config) explainKey(err error) error {
	if errors.Is(err, encryption.ErrKey) {
		return fmt.Errorf("%w; restart %s with that key in the file that the setting backup-key names", err, c.ID)
	}
	return err
}
