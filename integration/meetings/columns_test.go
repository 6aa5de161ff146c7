package meetings

import (
	"cmp"
	"slices"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/server/backups"
)

const (
	day = 24 * time.Hour
	// holdAge is how long subscriptions and links keep events from retention.
	holdAge = 10 * day
	// restoreToATime is the column that needs an archive.
	restoreToATime = "restore to a time"
)

// column is an event in a cluster's life. It gets a site whose program runs and has finished its work,
// and leaves such a site. So columns can follow each other.
type column struct {
	name   string
	happen func(*site)
}

// upgrade begins at the floor. It can only come first, since a feature level never goes down.
var upgrade = column{"upgrade", func(s *site) {
	s.interrupt()
	s.stopNode()
	s.level = feature.Newest
	s.startNode()
	s.goOn("new")
}}

var columns = []column{
	{"restore", func(s *site) {
		s.interrupt()
		restore := s.save()
		s.goOn("lost")
		s.stopProgram()
		s.stopNode()
		*s = *restore()
		s.goOn("new")
	}},
	{restoreToATime, func(s *site) {
		check(s.Archive().Resume(s.ctx)) // an earlier column may have restored the site
		s.awaitArchive()
		s.interrupt()
		restore := s.saveAs(backups.RestoreOptions{Archive: backups.ArchiveOptions{Place: s.archive}, AtTime: s.now()})
		s.goOn("lost")
		s.stopProgram()
		s.awaitArchive()
		s.stopNode()
		*s = *restore()
		s.goOn("new")
	}},
	{"copy", func(s *site) {
		s.interrupt()
		other := s.save()()
		s.goOn("original")
		other.goOn("copy")
		p := s.order("original")
		s.await("a receipt, or an alarm that the copy has taken the link", func() bool {
			return s.receiptsOf(p) > 0 || len(must(s.Status(s.ctx)).Alarms) > 0
		})
		other.stopProgram()
		other.stopNode()
		s.stopProgram()
		s.goOn("new")
	}},
	{"second site", func(s *site) {
		other := s.newSite(s.level)
		other.work("there")
		s.work("here")
		other.work("there")
		other.stopProgram()
		other.stopNode()
	}},
	{"made again", func(s *site) {
		s.stopProgram()
		s.row.remove(s)
		s.row.define(s)
		s.goOn("new")
	}},
	{"retry", func(s *site) { // or redrive
		p := s.order("failed", s.bank.fail)
		s.row.retry(s, p)
		s.work("new")
	}},
	{"reset", func(s *site) { // or seek: a person asks for the work a second time
		p := s.order("repeated")
		s.finish()
		p.want++
		s.open = append(s.open, p)
		s.row.repeat(s, p)
		s.work("new")
	}},
	{"deploy", func(s *site) {
		s.interrupt()
		s.version++
		s.goOn("new")
	}},
	{"erasure", func(s *site) {
		s.interrupt()
		s.risk()
		must(s.PurgeStreams(s.ctx, s.orderStreams()))
		check(s.WaitErased(s.ctx, must(s.Erase(s.ctx)), func([]string) {}))
		s.goOn("new")
	}},
	{"retention", func(s *site) {
		s.interrupt()
		s.risk()
		must(s.SetRetentionRule(s.ctx, client.RetentionRule{StreamPrefix: s.orderStreams(), Age: day}))
		s.outage(2 * holdAge)
		s.await("the end of the orders, or their holder", func() bool {
			old := s.events(client.Query{StreamPrefix: s.orderStreams(), Until: s.now().Add(-day)})
			return len(old) == 0 || slices.ContainsFunc(must(s.RetentionHolders(s.ctx, client.Linearizable)), holdsForEver)
		})
		must(s.SetRetentionRule(s.ctx, client.RetentionRule{StreamPrefix: s.orderStreams()}))
		s.goOn("new")
	}},
	{"outage", func(s *site) {
		s.interrupt()
		if s.row.expires {
			s.risk()
		}
		s.outage(7 * day)
		s.goOn("new")
	}},
}

// outage stops the node, lets virtual time pass, and starts the node.
func (s *site) outage(d time.Duration) {
	s.stopNode()
	s.ahead.Add(int64(d))
	s.startNode()
}

func holdsForEver(h client.RetentionHolder) bool { return h.Kind != "subscription" && h.Kind != "link" }

// orderStreams returns the prefix of the streams that have the orders.
func (s *site) orderStreams() string { return cmp.Or(s.row.streams, orders) }
