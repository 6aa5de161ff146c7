package keeper

import (
	"context"
	"slices"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/objects"
	"github.com/edri-io/edri/internal/format/archive"
)

const (
	// The newest files of Raft entries are always listed from the archive, never from the cache. So the Keeper notices
	// at once if such a file is lost. freshEntries is the minimum number of these files.
	freshEntries = 200
	// summaryAge is how long a cached listing stays valid. It matters if no daily check renews the cache, as in a
	// restored cluster.
	summaryAge = day + time.Hour
)

// listing summarizes the objects of an epoch that have been listed so far. Most objects hold Raft entries. So the
// listing of the older entries is cached as a summary, and the next listing continues from the summary's end.
type listing struct {
	began int64  // the cluster's time when the listing began
	after string // name of the last listed object

	runs       []archive.File   // ranges of intact entries; each merges consecutive objects
	pieces     []objects.Object // the objects that make up bases and segments
	damaged    []archive.Name
	unfinished []string
	frozen     string        // one of the objects in cold storage
	end        archive.Point // the last listed entry
	newest     archive.Name  // the name with the highest term

	objects, bytes uint64
}

func (l *listing) clone() *listing {
	c := *l
	c.runs = slices.Clone(l.runs)
	c.damaged = slices.Clone(l.damaged)
	c.unfinished = slices.Clone(l.unfinished)
	return &c
}

// listEpoch lists the archived objects of an epoch, and adds them to s. It lists the base backups first. A backup is
// uploaded after the objects that it needs, so the later listings are sure to include these objects.
func (a *Archive) listEpoch(ctx context.Context, s *survey, n *note, epoch event.Epoch) error {
	bases, err := a.listFew(ctx, folder(epoch, archive.Base))
	if err != nil {
		return err
	}
	l, err := a.listEntries(ctx, s, n, epoch)
	if err != nil {
		return err
	}
	for _, object := range bases {
		l.add(s, n, object)
	}
	for object, err := range a.list(ctx, folder(epoch, archive.Segment), "") {
		if err != nil {
			return err
		}
		l.add(s, n, object)
	}
	s.addEpoch(epoch, l)
	return nil
}

func (a *Archive) listEntries(ctx context.Context, s *survey, n *note, epoch event.Epoch) (*listing, error) {
	summary := &listing{began: a.Now()}
	known, _ := a.summaries.LoadOrStore(epoch, summary)
	if old := known.(*listing); !s.full && time.Duration(a.Now()-old.began).Abs() < summaryAge {
		summary = old
	}
	l, next := summary.clone(), summary
	settled := true // true while all listed objects were uploaded before the listing began
	for object, err := range a.list(ctx, folder(epoch, archive.Entries), summary.after) {
		if err != nil {
			return nil, err
		}
		name, ours := archive.ParseObject(object.Name)
		settled = settled && !s.isNewerThanList(name)
		l.add(s, n, object)
		if ours && settled && l.objects%freshEntries == 0 {
			summary, next = next, l.clone()
		}
	}
	if s.full {
		a.summaries.Store(epoch, summary)
	} else {
		// Keep the cache entry if a full listing has replaced it meanwhile.
		a.summaries.CompareAndSwap(epoch, known, summary)
	}
	return l, nil
}

func (l *listing) add(s *survey, n *note, object objects.Object) {
	l.after = object.Name
	if object.Unfinished {
		l.unfinished = append(l.unfinished, object.Name)
	}
	name, ok := archive.ParseObject(object.Name)
	if !ok {
		return
	}
	l.objects++
	l.bytes += uint64(object.Size)
	if name.Term > l.newest.Term {
		l.newest = name
	}
	if s.isNewerThanList(name) {
		return
	}
	damaged := n.Damaged[name.ID.String()]
	if damaged {
		l.damaged = append(l.damaged, name)
	}
	if object.Frozen {
		l.frozen = max(l.frozen, object.Name)
		object.Size = 0 // an object in cold storage cannot be read, so treat it as empty
	}
	if name.Kind == archive.Entries {
		l.addEntries(name, object.Size > 0 && !damaged)
	} else {
		l.pieces = append(l.pieces, object)
	}
}

// addEntries adds a file of Raft entries to the listing, and merges adjacent index ranges. The caller must add the
// files in the order of their last index.
func (l *listing) addEntries(name archive.Name, sound bool) {
	l.end = archive.Point{Index: name.Index, Stamp: max(l.end.Stamp, name.Stamp)}
	if !sound {
		return
	}
	runs := l.runs
	for len(runs) > 0 && name.First <= runs[len(runs)-1].Index+1 {
		before := runs[len(runs)-1]
		name.First = min(name.First, before.First)
		name.Position = max(name.Position, before.Position)
		name.Stamp = max(name.Stamp, before.Stamp)
		runs = runs[:len(runs)-1]
	}
	l.runs = append(runs, archive.File{Name: name})
}

func (s *survey) addEpoch(epoch event.Epoch, l *listing) {
	s.objects += l.objects
	s.bytes += l.bytes
	s.unfinished = append(s.unfinished, l.unfinished...)
	for _, name := range slices.Compact(l.damaged) { // a file may have many pieces
		s.damaged[name.ID.String()] = true
		s.fault("%s is damaged", name)
	}
	if l.frozen != "" {
		s.fault("objects are in cold storage, such as %s", l.frozen)
	}
	e := &epochSurvey{sound: archive.Catalog{Epoch: epoch, Entries: l.runs}, end: l.end, newest: l.newest}
	s.addFiles(e, archive.CatalogOf(epoch, l.pieces))
	s.epochs = append(s.epochs, e)
}
