package wire

import (
	"encoding/json"
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
)

// checkSelection refuses an empty list of dead letters or losses in b, which is the JSON of m. A message without the
// list selects all of them, and only JSON can tell that from a list that a script has found nothing for.
func checkSelection(b []byte, m proto.Message) error {
	switch m := m.(type) {
	case *edriv1.Redrive:
		return checkList(b, "positions", m.Positions)
	case *edriv1.Dismiss:
		return checkList(b, "positions", m.Positions)
	case *edriv1.DismissLosses:
		return checkList(b, "numbers", m.Numbers)
	case *edriv1.Commit:
		return checkSelectionsOfCommit(b, m)
	}
	return nil
}

func checkList(b []byte, name string, list []uint64) error {
	var members map[string]json.RawMessage
	if err := json.Unmarshal(b, &members); err != nil || len(list) > 0 || members[name] == nil {
		return err
	}
	return fmt.Errorf("the list %q is empty; name at least one item, or leave the field out to select all", name)
}

func checkSelectionsOfCommit(b []byte, m *edriv1.Commit) error {
	var commit struct{ Ops []map[string]json.RawMessage }
	for i, op := range m.Ops {
		var selection proto.Message
		switch o := op.Op.(type) {
		case *edriv1.Op_Redrive:
			selection = o.Redrive
		case *edriv1.Op_Dismiss:
			selection = o.Dismiss
		case *edriv1.Op_DismissSubscriptionLosses:
			selection = o.DismissSubscriptionLosses
		case *edriv1.Op_DismissLinkLosses:
			selection = o.DismissLinkLosses
		default:
			continue
		}
		if commit.Ops == nil {
			if err := json.Unmarshal(b, &commit); err != nil {
				return err
			}
		}
		for _, member := range commit.Ops[i] {
			if err := checkSelection(member, selection); err != nil {
				return fmt.Errorf("operation %d: %w", i, err)
			}
		}
	}
	return nil
}
