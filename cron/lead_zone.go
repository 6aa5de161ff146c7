package cron

import "github.com/edri-io/edri/internal/base/zones"

// refresh works out the next times anew if a zone has other rules than before.
func (l *leader) refresh() error {
	now := l.node.Now()
	if now-l.refreshed < int64(zones.Age) {
		return nil
	}
	l.refreshed = now
	for name, used := range l.zones {
		if zone, err := zones.Load(name); err == nil && zone != used {
			l.logger.Info("a time zone has other rules: the next times of schedules are worked out anew", "zone", name)
			return l.load()
		}
	}
	return nil
}
