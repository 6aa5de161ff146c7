package machines

import (
	"context"
	"regexp"
	"strings"

	"github.com/edri-io/edri/core/blobs"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/router"
	"github.com/edri-io/edri/workflows/engine"
)

// generatedID matches the names that begin like a generated run id: ids.DefaultRunPrefix, or the
// SUBSCRIPTION/GENERATION/POSITION of a run that a subscription has started. Its group is the subscription's name.
var generatedID = regexp.MustCompile(`^` + ids.DefaultRunPrefix + `|^(.+?)/\d+/\d+(?:/|$)`)

// BlobName implements blobs.Store.Rename. If a name begins with a generated run id, BlobName puts the run's key in place of
// the generated part. A start that is repeated after a restore gets another id, but the same key. So the blob keeps its
// reference, and the calls that have this reference in their input keep their effect ids.
func BlobName(ctx context.Context, node blobs.Node, name string) (string, error) {
	match := generatedID.FindStringSubmatch(name)
	if match == nil {
		return name, nil
	}
	if err := node.Await(ctx, true, 0); err != nil {
		return "", err
	}
	v := node.View()
	defer v.Close()
	root := ids.DefaultRunPrefix
	if subscription := match[1]; subscription != "" {
		root = subscription + "/"
		s, exists, err := router.SubscriptionOf(v, subscription)
		if t := s.Config.Target; !exists || err != nil || t == nil || t.StartWorkflow == "" || t.RunID != "" {
			return name, err
		}
	}
	id, key, err := engine.KeyOfName(v, name)
	if !strings.HasPrefix(id, root) || err != nil {
		return name, err
	}
	return root + key.String() + name[len(id):], nil
}
