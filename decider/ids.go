package decider

import (
	"context"
	"reflect"
	"slices"
	"strings"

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

// commandID identifies the commands of one call. It is zero if they have no id.
type commandID struct {
	ID       string         `json:"id"`
	Digest   string         `json:"digest"`
	Position event.Position `json:"position"` // of their first event, once it is stored
}

func identify[C any](id string, commands []C) (commandID, error) {
	if id == "" {
		return commandID{}, nil
	}
	if err := event.CheckName("id of a command", id); err != nil {
		return commandID{}, err
	}
	pairs := make([][2]any, len(commands))
	for i, command := range commands {
		pairs[i] = [2]any{nameOf(command), command}
	}
	encoded, err := marshal("a command with an id", pairs, lossless.OwnType)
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

// has reports whether commands have taken effect. It fails if other commands have used their id.
func (s commandIDs) has(ctx context.Context, c *client.Client, stream string, wanted commandID) (bool, error) {
	if wanted.ID == "" {
		return false, nil
	}
	found, err := s.find(ctx, c, stream, wanted.ID)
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

var escapeInWhere = strings.NewReplacer(`\`, `\\`, `"`, `\"`)

// find lets the node search for an id that is older than the recent ones.
func (s commandIDs) find(ctx context.Context, c *client.Client, stream, id string) (commandID, error) {
	if i := slices.IndexFunc(s.Recent, func(each commandID) bool { return each.ID == id }); i >= 0 {
		return s.Recent[i], nil
	}
	if s.Older == 0 {
		return commandID{}, nil
	}
	where := "ext." + attrID + ` = "` + escapeInWhere.Replace(id) + `"`
	for e, err := range c.Read(ctx, client.Query{Stream: stream, From: s.Older, Where: where, Limit: 1, Consistency: client.Linearizable}) {
		if event.CodeOf(err) == event.CodeCompacted {
			err = event.Errorf(event.CodeCompacted, "stream %q has lost events with old ids, so command %q may have taken effect already", stream, id)
		}
		return idOf(e), err
	}
	return commandID{}, nil
}
