package decider

import (
	"context"
	"reflect"
	"slices"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/lossless"
	"github.com/edri-io/edri/internal/format/ids"
)

const (
	attrID     = "commandid"
	attrDigest = "commanddigest"

	// recentIDs is how many ids a snapshot keeps.
	recentIDs = 1000
)

// commandID identifies a command. It is zero if the command has no id.
type commandID struct {
	ID       string         `json:"id"`
	Digest   string         `json:"digest"`
	Position event.Position `json:"position"` // of its first event, once it is stored
}

func identify(id string, command any) (commandID, error) {
	if id == "" {
		return commandID{}, nil
	}
	if err := event.CheckName("id of a command", id); err != nil {
		return commandID{}, err
	}
	encoded, err := marshal("a command with an id", []any{nameOf(command), command}, lossless.OwnType)
	return commandID{ID: id, Digest: digestOf(encoded)}, err
}

func nameOf(command any) string {
	value := reflect.Indirect(reflect.ValueOf(command))
	if !value.IsValid() {
		return ""
	}
	return value.Type().Name()
}

// digestOf does not depend on the order of an object's members, or on the language that wrote the JSON.
func digestOf(json []byte) string {
	hash, _ := ids.CallDigest("step", "decider", json)
	return hash.String()[:16]
}

func (c commandID) attributes() map[string]event.Value {
	if c.ID == "" {
		return nil
	}
	return map[string]event.Value{attrID: event.String(c.ID), attrDigest: event.String(c.Digest)}
}

// commandIDs are the ids that a load has found in the snapshot and in the events after it.
type commandIDs struct {
	Recent []commandID `json:"ids"`
	// Older is the position of the first id that Recent lacks, or 0.
	Older event.Position `json:"olderIds"`
}

func idOf(e event.Recorded) commandID {
	if _, ok := e.Extensions[attrID]; !ok {
		return commandID{}
	}
	return commandID{e.Extensions[attrID].String(), e.Extensions[attrDigest].String(), e.Position}
}

func (s *commandIDs) note(e event.Recorded) {
	id := idOf(e)
	if id.ID != "" && (len(s.Recent) == 0 || s.Recent[len(s.Recent)-1].ID != id.ID) {
		s.Recent = append(s.Recent, id)
	}
}

// trimmed returns the ids for a snapshot.
func (s commandIDs) trimmed() commandIDs {
	excess := max(len(s.Recent)-recentIDs, 0)
	if excess > 0 && s.Older == 0 {
		s.Older = s.Recent[0].Position
	}
	s.Recent = append([]commandID{}, s.Recent[excess:]...) // never null in JSON
	return s
}

// has reports whether a command has taken effect. It fails if another command has used its id.
func (s commandIDs) has(ctx context.Context, c Reader, stream string, types []string, wanted commandID) (bool, error) {
	if wanted.ID == "" {
		return false, nil
	}
	found, err := s.find(ctx, c, stream, types, wanted.ID)
	if err != nil || found.ID == "" {
		return false, err
	}
	if found.Digest != wanted.Digest {
		conflict := event.Errorf(event.CodeIDConflict, "another command with the id %q has taken effect in stream %q", wanted.ID, stream)
		conflict.Position = found.Position
		return false, conflict
	}
	return true, nil
}

// find asks the node's index of subjects for an id that is older than the recent ones.
func (s commandIDs) find(ctx context.Context, c Reader, stream string, types []string, id string) (commandID, error) {
	if i := slices.IndexFunc(s.Recent, func(each commandID) bool { return each.ID == id }); i >= 0 {
		return s.Recent[i], nil
	}
	if s.Older == 0 {
		return commandID{}, nil
	}
	q := client.Query{Stream: stream, Subject: id, From: s.Older, Consistency: client.Linearizable}
	found, inDoubt, err := search(ctx, c, q)
	if inDoubt { // a retention rule for other types has deleted no id
		q.Types = client.TypesOf(types...)
		found, inDoubt, err = search(ctx, c, q)
	}
	if inDoubt {
		err = event.Errorf(event.CodeCompacted, "stream %q may have lost events with old ids, so command %q may have taken effect already"+
			"; if you know that it has not, execute it without an id", stream, id)
	}
	return found, err
}

// search looks for the id that is q's subject. It is in doubt if it finds none, and events may have been deleted.
func search(ctx context.Context, c Reader, q client.Query) (found commandID, inDoubt bool, err error) {
	for e, err := range readEvents(ctx, c, q, func(string) { inDoubt = true }) {
		if err != nil {
			return commandID{}, event.CodeOf(err) == event.CodeCompacted, err
		}
		if id := idOf(e); id.ID == q.Subject {
			return id, false, nil
		}
	}
	return commandID{}, inDoubt, nil
}
