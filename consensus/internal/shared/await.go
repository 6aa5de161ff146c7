package shared

import (
	"reflect"

	"github.com/hashicorp/raft"
)

// Await waits until a Raft future completes or raftStopped is closed.
//
// Raft never completes the future of an entry that is committed but not applied at shutdown. Its futures also wait for
// their exported field ShutdownCh, but Raft sets that field only for its own waits. Their types are not exported, so
// Await sets the field by reflection. A future without the field is an immediate error.
func Await(future raft.Future, raftStopped chan struct{}) error {
	if fields := reflect.Indirect(reflect.ValueOf(future)); fields.Kind() == reflect.Struct {
		if shutdown := fields.FieldByName("ShutdownCh"); shutdown.CanSet() {
			shutdown.Set(reflect.ValueOf(raftStopped))
		}
	}
	return future.Error()
}
