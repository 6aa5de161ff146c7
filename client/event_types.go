package client

import (
	"context"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/rpcnames"
)

const (
	typesApply nodes.Unary[edriv1.ApplyTypesRequest, edriv1.ApplyTypesResponse] = rpcnames.TypesApplyProcedure
	typesList  nodes.Unary[edriv1.ListTypesRequest, edriv1.ListTypesResponse]   = rpcnames.TypesListProcedure
	typesGet   nodes.Unary[edriv1.GetTypeRequest, edriv1.EventType]             = rpcnames.TypesGetProcedure
)

// EventType is a registered event type.
type EventType struct {
	Name string
	Set  string // name of its TypeSet
	// Number identifies the change that created this version of the type. One counter numbers the
	// changes of all types.
	Number uint64
	// Definition is the type as JSON, with the schemas that it refers to.
	Definition string
}

// TypeSet is a set of event types, which come from one file.
type TypeSet struct {
	Name string
	// Closed lists type prefixes. The cluster refuses an event whose type has such a prefix but is
	// not registered.
	Closed []string
}

// TypeDifference says how applying a file of type definitions changes one event type.
type TypeDifference struct {
	// Name is the name of a type, or PREFIX* for a type prefix.
	Name string
	// This field gives the kind of change: "new", "changed" or "gone" for a type, and "closed" or "open" for a prefix.
	// Under a closed prefix, the cluster accepts only registered types.
	Is string
	// Breaks lists the breaking changes: reasons why events that are valid now may be refused.
	Breaks []string
}

// ApplyTypesOptions are the options of ApplyTypes.
type ApplyTypesOptions struct {
	// Name is the file name to show in errors.
	Name string
	// DryRun returns the differences without applying them.
	DryRun bool
	// Break is your reason for a breaking change, which may refuse events that are valid now.
	// Without a reason, such a change fails with check_failed.
	Break string
}

// ApplyTypes replaces a set of event types with the types in a YAML or JSON file. It returns the differences, or none
// if the set already matches the file. It is safe to repeat.
func (c *Client) ApplyTypes(ctx context.Context, file []byte, options ApplyTypesOptions) (differences []TypeDifference, err error) {
	request := &edriv1.ApplyTypesRequest{File: file, Name: options.Name, DryRun: options.DryRun, BreakReason: options.Break}
	response, err := nodes.Invoke(ctx, c.cluster.Repeat, typesApply, request)
	if err != nil {
		return nil, err
	}
	for _, d := range response.Differences {
		differences = append(differences, TypeDifference{Name: d.Name, Is: d.Is, Breaks: d.Breaks})
	}
	return differences, nil
}

// EventTypes returns the registered types and their sets, in the order of their names.
func (c *Client) EventTypes(ctx context.Context) (list []EventType, sets []TypeSet, err error) {
	request := &edriv1.ListTypesRequest{Consistency: Linearizable.wire()}
	var response *edriv1.ListTypesResponse
	for more := true; more; more = response.More && len(response.Types) > 0 {
		if response, err = nodes.Invoke(ctx, c.cluster.Ask, typesList, request); err != nil {
			return nil, nil, err
		}
		for _, t := range response.Types {
			list = append(list, newEventType(t))
			request.After = t.Name
		}
	}
	for _, s := range response.Sets {
		sets = append(sets, TypeSet{Name: s.Name, Closed: s.Closed})
	}
	return list, sets, nil
}

// EventType returns a type as it was when the event at a position was appended. Position 0 returns the current type.
func (c *Client) EventType(ctx context.Context, name string, at event.Position) (t EventType, err error) {
	request := &edriv1.GetTypeRequest{Name: name, Position: uint64(at), Consistency: Linearizable.wire()}
	response, err := nodes.Invoke(ctx, c.cluster.Ask, typesGet, request)
	if err != nil {
		return EventType{}, err
	}
	return newEventType(response), nil
}

func newEventType(m *edriv1.EventType) EventType {
	return EventType{Name: m.Name, Set: m.Set, Number: m.Number, Definition: m.Definition}
}
