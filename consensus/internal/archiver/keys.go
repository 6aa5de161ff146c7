package archiver

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/archive"
	"github.com/edri-io/edri/internal/format/feature"
)

// checkKeys fails if this node cannot decrypt a base of the cluster, or of a cluster from which it was restored.
// So a node with a forgotten or replaced key file writes and deletes nothing.
func (t *Term) checkKeys(ctx context.Context) error {
	v := t.View()
	level := v.Feature
	settings, err := v.Archive()
	v.Close()
	if err != nil {
		return err
	}
	if t.Keys != nil && level < feature.EncryptedArchive {
		return errors.New("some nodes run a version that cannot read an encrypted archive; upgrade all nodes, or remove the setting backup-key")
	}
	for _, epoch := range slices.Concat(settings.Earlier, []event.Epoch{t.Epoch}) {
		catalog, err := t.listKind(ctx, epoch, archive.Base)
		if err != nil {
			return err
		}
		for _, base := range catalog.Bases {
			if err := t.checkKey(base.Name); err != nil {
				return err
			}
		}
	}
	return nil
}

// checkKey fails if this node cannot decrypt a file.
func (c *Config) checkKey(name archive.Name) error {
	if err := c.Keys.Check(name.Key); err != nil {
		return fmt.Errorf("%w; restart %s with that key in the file that the setting backup-key names", err, c.ID)
	}
	return nil
}
