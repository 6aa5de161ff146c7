package archiver

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/encryption"
	"github.com/edri-io/edri/internal/format/archive"
	"github.com/edri-io/edri/internal/format/feature"
)

// checkKeys fails if this node cannot decrypt a base backup of the cluster, or of a cluster from which it was restored.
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
	return t.explainKey(t.archiver.kept.CheckKeys(ctx, slices.Concat(settings.Earlier, []event.Epoch{t.Epoch})))
}

// putBarrier keeps older edri releases, which ignore encrypted objects, from restoring outdated data. It writes a
// marker object (archive.Barrier) if this node encrypts and the archive has an unencrypted base backup. Call it before
// any encrypted upload.
func (t *Term) putBarrier(ctx context.Context) error {
	v := t.View()
	settings, err := v.Archive()
	v.Close()
	if err != nil || t.Keys == nil {
		return err
	}
	for _, epoch := range slices.Concat(settings.Earlier, []event.Epoch{t.Epoch}) {
		catalog, err := t.listKind(ctx, epoch, archive.Base)
		if err != nil {
			return err
		}
		if slices.ContainsFunc(catalog.Bases, func(base archive.File) bool { return base.Key.IsZero() }) {
			return t.Store.Put(ctx, archive.Barrier(t.Epoch), strings.NewReader(""), 0)
		}
	}
	return nil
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
