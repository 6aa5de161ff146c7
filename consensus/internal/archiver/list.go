package archiver

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/objects"
	"github.com/edri-io/edri/internal/format/archive"
)

const (
	pageObjects = 5000
	pageTimeout = time.Minute
)

// listPages hands over the readable objects of a kind from an index on, in order.
func (t *Term) listPages(ctx context.Context, epoch event.Epoch, kind archive.Kind, from uint64, use func([]objects.Object)) error {
	folder := fmt.Sprintf("%s/%s", epoch, kind)
	after := fmt.Sprintf("%s/%020d", folder, from)
	for {
		limited, cancel := context.WithTimeout(ctx, pageTimeout)
		page, err := t.Store.ListAfter(limited, folder, after, pageObjects)
		cancel()
		if err != nil || len(page) == 0 {
			return err
		}
		after = page[len(page)-1].Name
		use(slices.DeleteFunc(page, func(o objects.Object) bool { return o.Frozen }))
		if len(page) < pageObjects {
			return nil
		}
	}
}

// listKind returns a catalog with only the segments, or only the bases.
func (t *Term) listKind(ctx context.Context, epoch event.Epoch, kind archive.Kind) (*archive.Catalog, error) {
	var list []objects.Object
	err := t.listPages(ctx, epoch, kind, 0, func(page []objects.Object) { list = append(list, page...) })
	return archive.CatalogOf(epoch, list), err
}

// findChain makes the chain of the newest base and the entries after it. Without a base, the chain
// starts at the applied index.
func (t *Term) findChain(ctx context.Context) error {
	catalog, err := t.listKind(ctx, t.Epoch, archive.Base)
	if err != nil {
		return err
	}
	if len(catalog.Bases) == 0 {
		t.chain.begin(archive.File{})
		t.chain.restart(t.State().Meta().Index)
		return nil
	}
	base := catalog.Bases[len(catalog.Bases)-1]
	t.chain.begin(base)
	return t.listPages(ctx, t.Epoch, archive.Entries, base.Index+1, func(page []objects.Object) {
		for _, f := range archive.CatalogOf(t.Epoch, page).Entries {
			t.chain.add(f)
		}
	})
}
