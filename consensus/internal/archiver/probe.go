package archiver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"time"

	"github.com/edri-io/edri/internal/format/archive"
)

const (
	probeInterval = 30 * time.Second
	probeAlarm    = "archive: access"
)

var errOtherKey = errors.New("the leader uses another key, or no key")

// probeLoop periodically reads one byte of the leader's newest base backup, to check that this node can access the same
// archive. Equal settings do not prove that: a folder may not be shared, or a secret may be wrong. The probe also lets
// an idle leader notice a fault.
func (a *Archiver) probeLoop(ctx context.Context) {
	lastGood := time.Now()
	for pause(ctx, probeInterval) {
		err := a.probe(ctx)
		missing := errors.Is(err, fs.ErrNotExist)
		switch t := a.term.Load(); {
		case err == nil:
			lastGood = time.Now()
			a.cfg.Alarm(probeAlarm, "")
		case missing && t != nil:
			a.cfg.Logger.Error("the archive has lost its newest base", "error", err)
			t.end() // the uploader restarts, lists the archive and uploads the missing data
		case time.Since(lastGood) < patience || ctx.Err() != nil: // a shared folder may show a file late
		case missing:
			a.cfg.Alarm(probeAlarm, fmt.Sprintf("the archive of %s lacks the leader's objects; give all nodes the same bucket, or a folder that they share", a.cfg.ID))
		case errors.Is(err, errOtherKey):
			a.cfg.Alarm(probeAlarm, fmt.Sprintf("the archive is not encrypted with the first key of %s: %v; restart all nodes with the same backup-key", a.cfg.ID, err))
		default:
			a.cfg.Alarm(probeAlarm, fmt.Sprintf("the archive cannot be read by %s: %v", a.cfg.ID, err))
		}
	}
}

func (a *Archiver) probe(ctx context.Context) error {
	p := a.Progress()
	if p.Base == "" || p.Stopped {
		return nil
	}
	base, _ := archive.ParseObject(p.Base)
	if err := cmp.Or(a.cfg.checkKey(base.Key), a.cfg.checkKey(p.Key)); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, probeInterval)
	defer cancel()
	_, err := a.stored.Get(ctx, p.Base, 0, 1)
	if err == nil && p.Key != a.cfg.Keys.Current() {
		return errOtherKey
	}
	return err
}
