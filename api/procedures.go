package api

import (
	"net/http"

	"github.com/edri-io/edri/api/edriv1/edriv1connect"
	"github.com/edri-io/edri/api/internal/backend"
	"github.com/edri-io/edri/api/internal/rpc"
	"github.com/edri-io/edri/api/internal/services/accessapi"
	"github.com/edri-io/edri/api/internal/services/clusterapi"
	"github.com/edri-io/edri/api/internal/services/eventapi"
	"github.com/edri-io/edri/api/internal/services/inspectapi"
	"github.com/edri-io/edri/api/internal/services/keyapi"
	"github.com/edri-io/edri/api/internal/services/linkapi"
	"github.com/edri-io/edri/api/internal/services/requestapi"
	"github.com/edri-io/edri/api/internal/services/scheduleapi"
	"github.com/edri-io/edri/api/internal/services/subscriptionapi"
	"github.com/edri-io/edri/api/internal/services/tunnelapi"
	"github.com/edri-io/edri/api/internal/services/workflowapi"
)

// procedures has the rows of all services. It never changes.
var procedures = allProcedures()

func allProcedures() (t rpc.Table) {
	accessapi.Register(&t)
	clusterapi.Register(&t)
	eventapi.Register(&t)
	inspectapi.Register(&t)
	keyapi.Register(&t)
	linkapi.Register(&t)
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
		edriv1connect.ArchiveName:       !archives,
		edriv1connect.FailoverName:      !watchesLosses,
		edriv1connect.SubscriptionsName: s.Config.Router == nil,
		edriv1connect.LossesName:        s.Config.Router == nil,
		edriv1connect.RequestsName:      s.Config.Router == nil,
		edriv1connect.FilesName:         s.Config.Router == nil,
		edriv1connect.KeysName:          !s.Config.Keys,
		edriv1connect.SchedulesName:     s.Config.Schedules == nil,
		edriv1connect.DelayedName:       s.Config.Schedules == nil,
		edriv1connect.WorkflowsName:     s.Config.Workflows == nil,
		edriv1connect.QueuesName:        s.Config.Workflows == nil,
		edriv1connect.RepairsName:       s.Config.Workflows == nil,
		edriv1connect.LinksName:         s.Config.Links == nil,
		edriv1connect.AccessName:        s.Config.Access == nil,
		edriv1connect.PeopleName:        s.Config.Access == nil,
		edriv1connect.TunnelsName:       s.Config.Tunnels == nil,
		edriv1connect.TunnelOutputName:  s.Config.Tunnels == nil,
	}
	for _, p := range procedures {
		if absent[p.Service()] {
			continue
		}
		p.Mount(mux, s)
	}
}
