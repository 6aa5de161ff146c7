package archive

import (
	"cmp"
	"context"
	"slices"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/objects"
)

// Catalog has the files of one epoch, as a list shows them. It knows nothing of their content.
type Catalog struct {
	Epoch event.Epoch
	// These files have all their pieces, in the right sizes. Each list is sorted by index.
	Entries, Segments, Bases, Marks []File
	// Broken are the files that were finished, and have lost a piece or a part of one.
	Broken []File
}

// List returns the catalogs of all epochs, sorted by epoch.
func List(ctx context.Context, store objects.Store) ([]*Catalog, error) {
	list, err := objects.ListFolders(ctx, store, func(folder string) bool {
		_, err := event.ParseEpoch(folder)
		return err == nil
	})
	return Catalogs(list), err
}

// ListEpoch returns the catalog of one epoch, which may be empty.
func ListEpoch(ctx context.Context, store objects.Store, epoch event.Epoch) (*Catalog, error) {
	list, err := store.List(ctx, epoch.String())
	return CatalogOf(epoch, list), err
}

// CatalogOf returns the catalog of one epoch in a sorted list. It may be empty.
func CatalogOf(epoch event.Epoch, list []objects.Object) *Catalog {
	for _, c := range Catalogs(list) {
		if c.Epoch == epoch {
			return c
		}
	}
	return &Catalog{Epoch: epoch}
}

// Catalogs returns a catalog for each epoch in a sorted list. It ignores foreign objects, and files
// without their last piece.
func Catalogs(list []objects.Object) []*Catalog {
	var catalogs []*Catalog
	for _, object := range list {
		f, ok := parseObject(object.Name)
		if !ok || f.Kind.hasPieces() && f.Size == 0 {
			continue
		}
		if len(catalogs) == 0 || catalogs[len(catalogs)-1].Epoch != f.Epoch {
			catalogs = append(catalogs, &Catalog{Epoch: f.Epoch})
		}
		c := catalogs[len(catalogs)-1]
		switch {
		case f.Kind == Entries:
			c.Entries = append(c.Entries, File{f.Name, object.Size})
		case f.Kind == Mark:
			c.Marks = append(c.Marks, File{f.Name, object.Size})
		case !hasAllPieces(list, f):
			c.Broken = append(c.Broken, f)
		case f.Kind == Segment:
			c.Segments = append(c.Segments, f)
		default:
			c.Bases = append(c.Bases, f)
		}
	}
	return catalogs
}

func hasAllPieces(list []objects.Object, f File) bool {
	for number := range f.pieces() {
		i, found := slices.BinarySearchFunc(list, f.piece(number), func(o objects.Object, name string) int {
			return cmp.Compare(o.Name, name)
		})
		if !found || list[i].Size != f.storedSize(f.pieceSize(number)) {
			return false
		}
	}
	return true
}

// Point is a moment in the history of a cluster.
type Point struct {
	Index    uint64
	Position event.Position // at least
	Stamp    int64          // nanoseconds since 1970
}

// Point returns the moment of a base, or the end of entries.
func (n Name) Point() Point { return Point{n.Index, n.Position, n.Stamp} }

func (p Point) latest(q Point) Point {
	return Point{max(p.Index, q.Index), max(p.Position, q.Position), max(p.Stamp, q.Stamp)}
}

// Span is a part of the history in which every moment can be restored. It begins with a base.
type Span struct{ From, To Point }

// Spans returns the restorable parts of the history, the oldest first. Between two spans is a gap.
// If the last span ends before End, a gap follows it too.
func (c *Catalog) Spans() []Span {
	var spans []Span
	for _, base := range c.Bases {
		if len(spans) > 0 && base.Index <= spans[len(spans)-1].To.Index {
			last := &spans[len(spans)-1]
			last.To = last.To.latest(base.Point())
			continue
		}
		span := Span{base.Point(), base.Point()}
		for _, f := range c.Chain(base.Index) {
			span.To = span.To.latest(f.Point())
		}
		spans = append(spans, span)
	}
	return spans
}

// Chain returns the entries that follow an index without a gap, sorted by their first index. It includes
// objects that others overlap, since those others may be damaged.
func (c *Catalog) Chain(after uint64) []File {
	chain := slices.DeleteFunc(slices.Clone(c.Entries), func(f File) bool { return f.Index <= after })
	slices.SortStableFunc(chain, func(a, b File) int { return cmp.Compare(a.First, b.First) })
	reached := after
	for i, f := range chain {
		if f.First > reached+1 {
			return chain[:i]
		}
		reached = max(reached, f.Index)
	}
	return chain
}

// End returns the latest moment that entries or a base show, even if it cannot be restored.
func (c *Catalog) End() Point {
	var end Point
	for _, files := range [][]File{c.Entries, c.Bases, c.Broken} {
		for _, f := range files {
			if f.Kind != Segment {
				end = end.latest(f.Point())
			}
		}
	}
	return end
}
