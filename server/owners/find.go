package owners

import (
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/blobs"
	"github.com/edri-io/edri/cron"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/runoutput"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/managers/kv"
	"github.com/edri-io/edri/workflows/engine"
)

// Counts says how much data an owner has. The API's OwnerCounts explains the fields.
type Counts struct {
	Streams       uint64 `json:"streams"`
	Events        uint64 `json:"events"`
	Keys          uint64 `json:"keys"`
	Runs          uint64 `json:"runs"`
	OpenRuns      uint64 `json:"open_runs"`
	Histories     uint64 `json:"histories"`
	Schedules     uint64 `json:"schedules"`
	DelayedEvents uint64 `json:"delayed_events"`
	Blobs         uint64 `json:"blobs"`
	BlobBytes     uint64 `json:"blob_bytes"`
}

// atLeast returns the higher of the two numbers in each field.
func (c Counts) atLeast(o Counts) Counts {
	return Counts{
		Streams: max(c.Streams, o.Streams), Events: max(c.Events, o.Events), Keys: max(c.Keys, o.Keys),
		Runs: max(c.Runs, o.Runs), OpenRuns: max(c.OpenRuns, o.OpenRuns), Histories: max(c.Histories, o.Histories),
		Schedules: max(c.Schedules, o.Schedules), DelayedEvents: max(c.DelayedEvents, o.DelayedEvents),
		Blobs: max(c.Blobs, o.Blobs), BlobBytes: max(c.BlobBytes, o.BlobBytes),
	}
}

// Found is the data that an owner has at one position.
type Found struct {
	Counts Counts

	scope       *Scope
	runs        []engine.Run        // oldest first, so parents come before their children
	deleted     []engine.Run        // the deleted runs outside the prefix that have left a history, oldest first
	descendants []engine.Run        // all that are found by their starts, deleted or not, oldest first
	origins     map[uint64]uint64   // of the open runs, by their numbers; see engine.OriginOf
	unresolved  []engine.Unresolved // of the runs that have ended
	schedules   []string
	delayed     []eventID
	keys        map[string]bool // by BUCKET/KEY; true if the state has the key or its history
	ownBlobs    int             // the number of blobs and unfinished uploads under the prefix
	runBlobs    []blobs.Item    // those of the runs outside the prefix, each with only the owner's claims

	streams   []core.StreamHead // also those without events
	histories map[string]bool   // by the ids of runs; false if the history is hidden already, but may lead to requests
	puts      []event.Position  // of the keys
}

type eventID struct{ source, id string }

// Find searches the state and the journal.
func Find(v *core.View, s *Scope) (*Found, error) {
	f, err := findInState(v, s)
	if err != nil {
		return nil, err
	}
	for _, find := range []func(*core.View) error{f.findStreams, f.findHistories, f.findPuts} {
		if err := find(v); err != nil {
			return nil, err
		}
	}
	f.Counts.Keys = uint64(len(f.keys))
	for _, readable := range f.histories {
		if readable {
			f.Counts.Histories++
		}
	}
	return f, nil
}

// findInState is the part of Find that decides which rights an erasure needs. It reads no events but the starts of runs.
func findInState(v *core.View, s *Scope) (*Found, error) {
	f := &Found{scope: s, keys: map[string]bool{}, histories: map[string]bool{}}
	for _, find := range []func(*core.View) error{f.findRuns, f.findUnresolved, f.findSchedules, f.findDelayed, f.findKeys, f.findBlobs} {
		if err := find(v); err != nil {
			return nil, err
		}
	}
	return f, nil
}

// Rights returns all that the erasure of the data needs. Their errors do not reveal names that the caller may not read.
func (f *Found) Rights() []core.Right {
	rights := f.scope.Rights()
	add := func(verb core.Verb, object core.Object, name, kind string) {
		rights = append(rights, core.Right{Verb: verb, Object: object, Name: name, Of: kind + " of owner " + f.scope.Owner})
	}
	seen := map[string]bool{}
	for _, r := range f.runs {
		if !seen[r.Type] {
			seen[r.Type] = true
			add(core.Control, core.Workflows, r.Type, "a run")
		}
	}
	for _, name := range slices.Sorted(maps.Keys(f.keys)) {
		add(core.Write, core.Keys, name, "a key")
	}
	if f.ownBlobs > 0 {
		add(core.Write, core.Blobs, f.scope.Owner+"/*", "the blobs")
	}
	for _, b := range f.runBlobs {
		add(core.Write, core.Blobs, b.ID, "a blob named after a run outside the prefix")
	}
	for _, name := range f.schedules {
		add(core.Define, core.Schedules, name, "a schedule")
	}
	return rights
}

func (f *Found) isEmpty() bool { return f.Counts == Counts{} && f.ownBlobs+len(f.runBlobs) == 0 }

func (f *Found) findSchedules(v *core.View) error {
	for s, err := range cron.Schedules(v, f.scope.Owner, "") {
		if err != nil {
			return err
		}
		if f.scope.owns(s.Name) {
			f.schedules = append(f.schedules, s.Name)
			f.Counts.Schedules++
		}
	}
	return nil
}

func (f *Found) findDelayed(v *core.View) error {
	for d, err := range cron.DelayedEvents(v, "", "", nil) {
		if err != nil {
			return err
		}
		if !f.scope.ownsStream(d.Stream) {
			continue
		}
		h, err := event.ScanHeader(d.Event)
		if err != nil {
			return err
		}
		f.delayed = append(f.delayed, eventID{string(h.Source), string(h.ID)})
		f.Counts.DelayedEvents++
	}
	return nil
}

func (f *Found) findKeys(v *core.View) error {
	for b, err := range kv.Buckets(v, "", "") {
		if err != nil {
			return err
		}
		for _, key := range append(f.furtherKeys(b.Name), f.scope.Owner) {
			stored, err := kv.Stored(v, b, key, key == f.scope.Owner)
			if err != nil {
				return err
			}
			for _, key := range stored {
				f.keys[b.Name+"/"+key] = true
			}
		}
	}
	return nil
}

// furtherKeys returns the keys that the scope names in a bucket.
func (f *Found) furtherKeys(bucket string) (keys []string) {
	for _, name := range f.scope.Keys {
		if key, found := strings.CutPrefix(name, bucket+"/"); found {
			keys = append(keys, key)
		}
	}
	return keys
}

// findPuts reads the streams of all buckets, also of deleted ones. They have each value that a key ever had.
func (f *Found) findPuts(v *core.View) error {
	streams, _, err := v.Streams(event.KeyStreamPrefix, "", math.MaxInt)
	if err != nil {
		return err
	}
	for _, s := range streams {
		bucket := strings.TrimPrefix(s.Name, event.KeyStreamPrefix)
		further := f.furtherKeys(bucket)
		err := kv.EachPut(v, bucket, func(key string, p event.Position) {
			if !f.scope.owns(key) && !slices.Contains(further, key) {
				return
			}
			f.puts = append(f.puts, p)
			name := bucket + "/" + key
			if !f.keys[name] {
				f.keys[name] = false
			}
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func (f *Found) findStreams(v *core.View) error {
	var queries []log.Query // each query searches all segments, so the streams under a prefix share one
	for _, prefix := range []string{"", scheduleStreamPrefix} {
		streams, err := streamsUnder(v, prefix+f.scope.Owner)
		if err != nil {
			return err
		}
		f.streams = append(f.streams, streams...)
		queries = append(queries, log.Query{Stream: prefix + f.scope.Owner}, log.Query{StreamPrefix: prefix + f.scope.Owner + "/"})
	}
	for _, name := range sortedSet(slices.Clone(f.scope.Streams)) {
		s, err := v.Stream(name)
		if err != nil && event.CodeOf(err) != event.CodeNotFound {
			return err
		}
		if err == nil && !f.scope.owns(strings.TrimPrefix(name, scheduleStreamPrefix)) {
			f.streams = append(f.streams, s)
			queries = append(queries, log.Query{Stream: name})
		}
	}
	return f.countEvents(v, queries)
}

// countEvents counts the readable events that the queries select, and their streams.
func (f *Found) countEvents(v *core.View, queries []log.Query) error {
	streams := map[string]bool{}
	for _, q := range queries {
		err := read(v, q, func(r log.Record) bool {
			f.Counts.Events++
			if !streams[r.Stream] {
				streams[strings.Clone(r.Stream)] = true
			}
			return true
		})
		if err != nil {
			return err
		}
	}
	f.Counts.Streams = uint64(len(streams))
	return nil
}

// findHistories also finds what deleted runs have left.
func (f *Found) findHistories(v *core.View) error {
	for prefix, types := range map[string][]string{event.RunStreamPrefix: nil, runoutput.StreamPrefix: {runoutput.TypePart, runoutput.TypeDone}} {
		streams, err := streamsUnder(v, prefix+f.scope.Owner)
		if err != nil {
			return err
		}
		for _, s := range streams {
			id := strings.TrimPrefix(s.Name, prefix)
			readable := f.histories[id]
			err := read(v, log.Query{Stream: s.Name, Types: types, To: s.Position, Reverse: true}, func(log.Record) bool {
				readable = true
				return false
			})
			if err != nil {
				return err
			}
			f.histories[id] = readable
		}
	}
	return nil
}

// streamsUnder returns the stream with a name, and the streams below that name.
func streamsUnder(v *core.View, name string) ([]core.StreamHead, error) {
	streams, _, err := v.Streams(name+"/", "", math.MaxInt)
	if err != nil {
		return nil, err
	}
	s, err := v.Stream(name)
	if event.CodeOf(err) == event.CodeNotFound {
		return streams, nil
	}
	return append(streams, s), err
}

// read passes the readable events that match a query to a function, until it returns false.
func read(v *core.View, q log.Query, take func(log.Record) bool) error {
	q.From = max(q.From, v.Journal().Begin(q))
	if q.To != 0 && q.From > q.To {
		return nil
	}
	r := v.Journal().Read(q)
	defer r.Close()
	for r.Next() && take(r.Record()) {
	}
	return r.Err()
}
