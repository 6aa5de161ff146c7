package api

import (
	"net/http"

	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/rpc"
	"github.com/edri-io/edri/server/api/internal/services/accessapi"
	"github.com/edri-io/edri/server/api/internal/services/blobapi"
	"github.com/edri-io/edri/server/api/internal/services/clusterapi"
	"github.com/edri-io/edri/server/api/internal/services/eventapi"
	"github.com/edri-io/edri/server/api/internal/services/inspectapi"
	"github.com/edri-io/edri/server/api/internal/services/keyapi"
	"github.com/edri-io/edri/server/api/internal/services/linkapi"
	"github.com/edri-io/edri/server/api/internal/services/ownerapi"
	"github.com/edri-io/edri/server/api/internal/services/requestapi"
	"github.com/edri-io/edri/server/api/internal/services/scheduleapi"
	"github.com/edri-io/edri/server/api/internal/services/subscriptionapi"
	"github.com/edri-io/edri/server/api/internal/services/tunnelapi"
	"github.com/edri-io/edri/server/api/internal/services/workflowapi"
)

// procedures has the rows of all services. It never changes.
var procedures = allProcedures()

func allProcedures() (t rpc.Table) {
	accessapi.Register(&t)
	blobapi.Register(&t)
	clusterapi.Register(&t)
	eventapi.Register(&t)
	inspectapi.Register(&t)
	keyapi.Register(&t)
	linkapi.Register(&t)
	ownerapi.Register(&t)
	requestapi.Register(&t)
	scheduleapi.Register(&t)
	subscriptionapi.Register(&t)
	tunnelapi.Register(&t)
	workflowapi.Register(&t)
	return t
}

func mountProcedures(s *backend.Service, mux *http.ServeMux) {
	_, watchesLosses := s.Config.Node.(backend.LossWatcher)
	_, archives := s.Config.Node.(clusterapi.ArchivingNode)
	absent := map[string]bool{
		rpcnames.ArchiveName:       !archives,
		rpcnames.FailoverName:      !watchesLosses,
		rpcnames.SubscriptionsName: s.Config.Router == nil,
		rpcnames.LossesName:        s.Config.Router == nil,
		rpcnames.RequestsName:      s.Config.Router == nil,
		rpcnames.FilesName:         s.Config.Router == nil,
		rpcnames.KeysName:          !s.Config.Keys,
		rpcnames.SchedulesName:     s.Config.Schedules == nil,
		rpcnames.DelayedName:       s.Config.Schedules == nil,
		rpcnames.WorkflowsName:     s.Config.Workflows == nil,
		rpcnames.QueuesName:        s.Config.Workflows == nil,
		rpcnames.RepairsName:       s.Config.Workflows == nil,
		rpcnames.OwnersName:        s.Config.Workflows == nil,
		rpcnames.LinksName:         s.Config.Links == nil,
		rpcnames.AccessName:        s.Config.Access == nil,
		rpcnames.PeopleName:        s.Config.Access == nil,
		rpcnames.BlobsName:         s.Config.Blobs == nil,
		rpcnames.TunnelsName:       s.Config.Tunnels == nil,
		rpcnames.TunnelOutputName:  s.Config.Tunnels == nil,
	}
	for _, p := range procedures {
		if absent[p.Service()] {
			continue
		}
		p.Mount(mux, s)
	}
}
