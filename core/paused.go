package core

// Paused reports whether the state was restored and has not been resumed yet. The result includes changes that are
// applied but not yet visible to readers. Any goroutine may call it.
func (c *State) Paused() bool { return c.paused.Load() }

// pause sets or clears SettingPaused in a restored state.
func (c *State) pause(paused bool) {
	if !paused {
		c.delete(c.tables.settings, []byte(SettingPaused))
		return
	}
	c.put(c.tables.settings, []byte(SettingPaused), be8(1))
}

func (c *State) loadPaused() error {
	value, err := c.loadSetting(SettingPaused, 0)
	c.paused.Store(value != 0)
	return err
}
