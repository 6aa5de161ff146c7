package api

import "github.com/edri-io/edri/event"

// epochAt returns the epoch in which the event at a position was appended, or will be. restored is false
// if that is the cluster's first epoch.
func (s *service) epochAt(p event.Position) (epoch event.Epoch, restored bool, _ error) {
	v := s.cfg.Node.View()
	defer v.Close()
	lineage, err := v.Lineage()
	epoch = lineage.At(p)
	return epoch, epoch != lineage.Cluster(), err
}

// checkRequestEpoch refuses the id of a request that this cluster has lost, or never had. See
// edri.v1.AttachRequest for the epoch.
func (s *service) checkRequestEpoch(p event.Position, given []byte) error {
	if len(given) == 0 {
		return nil
	}
	if len(given) != len(event.Epoch{}) {
		return event.Errorf(event.CodeInvalid, "epoch of %d bytes: it has %d", len(given), len(event.Epoch{}))
	}
	epoch, restored, err := s.epochAt(p)
	if want := event.Epoch(given); err != nil || want == epoch || want.IsZero() && !restored {
		return err
	}
	return event.Errorf(event.CodeEpochChanged,
		"request %d is not in this cluster's history: the cluster was restored or replaced, and that position is now of epoch %s; the request may have had its effect", p, epoch)
}
