package router

import (
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/router/internal/subconfig"
)

func TestAWhereNeedsItsFeatureLevel(t *testing.T) {
	t.Parallel()
	config, err := proto.Marshal(&edriv1.SubscriptionConfig{Where: "exists id", Stream: "orders", Target: &edriv1.SubscriptionTarget{Signal: "paid"}})
	if err != nil {
		t.Fatal(err)
	}
	got := subconfig.Level(config)
	if got != feature.Where {
		t.Errorf("got level %d, want %d", got, feature.Where)
	}
}
