package core

import (
	"fmt"

	"github.com/edri-io/edri/core/internal/members"
	"github.com/edri-io/edri/core/internal/rows"
	"github.com/edri-io/edri/store"
)

// DurablePin is a read-only snapshot of the state as it is on disk, without the changes still in memory. The state file
// grows while the snapshot is open, so close it soon.
type DurablePin struct {
	Meta  Meta
	State *store.Pin

	configIndex   uint64
	configuration []byte
}

// PinDurable opens a read-only snapshot of the state as it was last written to disk.
func (c *State) PinDurable() (*DurablePin, error) {
	pin, err := c.db.Pin()
	if err != nil {
		return nil, fmt.Errorf("pin state: %w", err)
	}
	p := &DurablePin{State: pin}
	if err := p.read(c); err != nil {
		p.Close()
		return nil, fmt.Errorf("read pinned state: %w", err)
	}
	return p, nil
}

func (p *DurablePin) read(c *State) error {
	row, err := p.State.Get(c.applier.tables.Meta, rows.MetaKey)
	if err != nil || row == nil {
		return err
	}
	if p.Meta, err = rows.DecodeMeta(row); err != nil {
		return fmt.Errorf("%w: %w", store.ErrCorrupt, err)
	}
	if row, err = p.State.Get(c.applier.tables.Meta, rows.ConfigurationKey); err != nil {
		return err
	}
	p.configIndex, p.configuration, err = rows.DecodeConfiguration(row)
	return err
}

// Configuration returns the index of Raft's last configuration entry, and the configuration in Raft's encoding. It
// returns 0 and nil if there is no configuration yet.
func (p *DurablePin) Configuration() (index uint64, configuration []byte) {
	return p.configIndex, p.configuration
}

// Close releases the snapshot of the state file.
func (p *DurablePin) Close() { p.State.Close() }

// Configuration is Raft's configuration of the cluster, in Raft's own bytes.
type Configuration []byte

// DecodeRow decodes a raw row of the state file, for tools that inspect the file without opening a State. It returns a
// Member, Meta or Configuration, or nil for any other kind of row.
func DecodeRow(table string, key, value []byte) (any, error) {
	switch {
	case table == rows.TableMembers:
		return decoded(members.DecodeMember(string(key), value))
	case table != rows.TableMeta:
	case string(key) == string(rows.MetaKey):
		return decoded(rows.DecodeMeta(value))
	case string(key) == string(rows.ConfigurationKey):
		_, configuration, err := rows.DecodeConfiguration(value)
		return decoded(Configuration(configuration), err)
	}
	return nil, nil
}

func decoded[T any](row T, err error) (any, error) {
	if err != nil {
		return nil, err
	}
	return row, nil
}
