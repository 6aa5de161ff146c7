package api

import (
	"cmp"
	"strings"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/runoutput"
	"github.com/edri-io/edri/log"
)

// addUnreachedOutput counts the output streams of the runs whose histories a purge deletes. Without a purge, it
// looks at the histories that are already purged. No purge takes such a stream along: its name is not reserved,
// so it may hold an application's own events.
func (p *preview) addUnreachedOutput(purge *core.Deletion) error {
	prefix := runoutput.StreamPrefix
	if purge != nil {
		id, isRun := strings.CutPrefix(cmp.Or(purge.Stream, purge.StreamPrefix), event.RunStreamPrefix)
		if !isRun {
			return nil
		}
		prefix += id
	}
	exact := purge != nil && purge.Stream != ""
	left := &edriv1.Unreached{Kind: "output"}
	for after := ""; ; {
		heads, more, err := p.v.Streams(prefix, after, maxListed)
		if err != nil {
			return err
		}
		for _, head := range heads {
			after = head.Name
			purged := !exact || head.Name == prefix
			if purge == nil {
				purged, err = p.v.WasPurged(event.RunStreamPrefix + strings.TrimPrefix(head.Name, runoutput.StreamPrefix))
			}
			if err != nil {
				return err
			}
			if !purged || head.Position < p.v.Journal().Begin(log.Query{Stream: head.Name}) {
				continue
			}
			left.Count++
			if left.Name == "" && p.caller.may(core.Read, core.Streams, head.Name) {
				left.Name = head.Name
			}
		}
		if !more || exact {
			break
		}
	}
	if left.Count > 0 {
		p.answer.Unreached = append(p.answer.Unreached, left)
	}
	return nil
}
