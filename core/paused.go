package core

// Paused reports whether the state was restored and nobody has let it go on. It holds also
// for what is applied and not yet published. Any goroutine may call it.
func (c *State) Paused() bool { return c.paused.Load() }

// pause is of a state that was restored.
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
