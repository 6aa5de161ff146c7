package sqldb

import (
	"cmp"
	"encoding/json"
	"fmt"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/rights"
	"github.com/edri-io/edri/event"
)

// streams is the part of a query that decides which rights matter.
type streams struct{ name, prefix string }

// keepRights records the rights of a statement that starts anew, and refuses to go on with others, since a node
// leaves hidden events out without a word. It records all grants, because the next run may select other streams.
func (s *statement) keepRights() error {
	now, err := s.db.client.Identity(s.ctx)
	if err != nil {
		return err
	}
	if err := s.compareRights(s.db.identity, now, "run it again"); err != nil {
		return err
	}
	if s.resumes && s.skips {
		var first client.Identity
		if err := json.Unmarshal([]byte(s.builtWith), &first); err != nil {
			return fmt.Errorf("read the file's rights: %w", err)
		}
		return s.compareRights(first, now, "get the same rights, or delete the file and build it again")
	}
	text, err := json.Marshal(client.Identity{Everything: now.Everything, Grants: now.Grants})
	if err != nil {
		return err
	}
	_, err = s.db.query("insert into edri_progress(statement, rights) values (?1, ?2) on conflict do update set rights = ?2", s.words, string(text))
	return err
}

func (s *statement) compareRights(before, now client.Identity, advice string) error {
	const none = "none of the selected streams"
	for selected := range s.selected {
		q := client.Query{Stream: selected.name, StreamPrefix: selected.prefix}
		had, has := rights.Readable(before, q), rights.Readable(now, q)
		if had != has {
			return event.Errorf(event.CodeDenied, "the statement began with the rights to read %s, and now you may read %s; %s",
				cmp.Or(had, none), cmp.Or(has, none), advice)
		}
	}
	return nil
}
