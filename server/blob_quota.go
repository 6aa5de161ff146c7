package server

import (
	"context"
	"fmt"
	"time"

	"github.com/edri-io/edri/core/blobs"
	"github.com/edri-io/edri/internal/base/timing"
)

const (
	blobAlarm = "blobs"
	// blobAlarmShare is the share of their quota at which blobs raise the alarm.
	blobAlarmShare = 0.8
	// blobInterval is how often the leader compares the blobs with their quota.
	blobInterval = 2 * time.Second
)

// watchBlobQuota raises an alarm on the leader while blobs nearly fill their quota, until ctx ends.
func (s *Server) watchBlobQuota(ctx context.Context) {
	for timing.Sleep(ctx, blobInterval) == nil {
		v := s.node.View()
		u, err := blobs.UsageOf(v)
		v.Close()
		share := float64(u.Bytes) / float64(u.Quota)
		if leader, _ := s.node.Leader(); err != nil || leader != s.node.ServerID() || share < blobAlarmShare {
			s.node.ClearAlarm(blobAlarm)
			continue
		}
		s.node.Alarm(blobAlarm, fmt.Sprintf("blobs use %.0f%% of their quota; delete blobs, or raise the quota with 'edri blob quota'", 100*share))
	}
}
