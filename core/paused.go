package core

import "github.com/edri-io/edri/core/internal/rows"

// Paused reports whether the state was restored and has not been resumed yet. The result includes changes that are
// applied but not yet visible to readers. Any goroutine may call it.
func (c *State) Paused() bool { return c.applier.paused.Load() }

// pause sets or clears SettingPaused in a restored state.
func (c *applier) pause(paused bool) {
	if !paused {
		c.table(c.tables.Settings).Delete([]byte(SettingPaused))
		return
	}
	c.table(c.tables.Settings).Put([]byte(SettingPaused), rows.BE8(1))
}

func (c *applier) loadPaused() error {
	value, err := c.loadSetting(SettingPaused, 0)
	c.paused.Store(value != 0)
	return err
}
