package api

import (
	"net/http"
	"net/url"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/readrights"
)

// requiredRights returns the permissions without which a reader wants its read to fail, instead of omitting events.
func requiredRights(header http.Header) ([]core.Right, error) {
	patterns, err := url.ParseQuery(header.Get(readrights.Header))
	if err != nil {
		return nil, event.Errorf(event.CodeInvalid, "header %s: %v", readrights.Header, err)
	}
	var rights []core.Right
	for kind, object := range map[string]core.Object{"streams": core.Streams, "keys": core.Keys, "workflows": core.Workflows} {
		for _, pattern := range patterns[kind] {
			rights = append(rights, core.Right{Verb: core.Read, Object: object, Name: pattern})
		}
	}
	return rights, nil
}

// require fails if a permission is missing. The result depends on no event, so it reveals nothing about hidden events.
func (e eventRights) require(rights []core.Right) error {
	for _, right := range rights {
		if e.grants != nil && !e.grants.Allows(right) {
			return event.Errorf(event.CodeDenied, "the read would miss events, because you have lost the permission %s; get it back, and read again", right)
		}
	}
	return nil
}
