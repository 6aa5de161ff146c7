package transport

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

// noting answers every call, and notes those without entries.
type noting struct {
	Inner
	notices []string
	refuses bool
	gate    chan struct{} // nil, or notices wait until it is closed
}

func (n *noting) AppendEntries(_ raft.ServerID, _ raft.ServerAddress, req *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	*resp = raft.AppendEntriesResponse{Term: req.Term, Success: len(req.Entries) > 0 || !n.refuses}
	if len(req.Entries) == 0 {
		n.notices = append(n.notices, fmt.Sprintf("%s in term %d: %d after %d/%d", req.Addr, req.Term, req.LeaderCommitIndex, req.PrevLogEntry, req.PrevLogTerm))
		if n.gate != nil {
			<-n.gate
		}
	}
	return nil
}

func TestAFollowerHearsOfAnUrgedCommitAtOnce(t *testing.T) {
	const eight, nine = "n1 in term 2: 8 after 9/2", "n1 in term 2: 9 after 9/2"
	for name, c := range map[string]struct {
		steps []string
		want  []string
	}{
		"nobody waits":                      {[]string{"replicate", "commit 9"}, nil},
		"urged last":                        {[]string{"replicate", "commit 9", "urge"}, []string{nine}},
		"committed last":                    {[]string{"replicate", "urge", "commit 9"}, []string{nine}},
		"replicated last":                   {[]string{"commit 9", "urge", "replicate"}, []string{nine}},
		"urged before an announced entry":   {[]string{"announce", "replicate", "commit 9", "urge"}, []string{nine}},
		"readers before an announced entry": {[]string{"announce", "eager n2", "replicate", "commit 9"}, []string{nine}},
		"urged twice":                       {[]string{"replicate", "commit 9", "urge", "urge"}, []string{nine}},
		"entries are on the way":            {[]string{"replicate", "commit 9", "store 10", "urge"}, nil},
		"a later leader's commit":           {[]string{"replicate", "urge", "commit 9 of term 3"}, nil},
		"a refusal is final":                {[]string{"refuse", "replicate", "urge", "commit 8", "commit 9"}, []string{eight}},
		"readers wait":                      {[]string{"eager n2", "replicate", "commit 9"}, []string{nine}},
		"readers wait, replicated last":     {[]string{"eager n2", "commit 9", "replicate"}, []string{nine}},
		"readers wait elsewhere":            {[]string{"eager n3", "replicate", "commit 9"}, nil},
		"readers have left":                 {[]string{"eager n2", "eager nobody", "replicate", "commit 9"}, nil},
		"readers and a later leader":        {[]string{"eager n2", "replicate", "commit 9 of term 3"}, nil},
		"readers and a busy log":            {[]string{"eager n2", "burst", "store 9", "replicate", "commit 9"}, nil},
		"urged in a busy log":               {[]string{"eager n2", "burst", "store 9", "replicate", "urge", "commit 9"}, []string{eight, nine}},
		"readers after a burst":             {[]string{"eager n2", "burst", "pause", "store 9", "replicate", "commit 9"}, []string{eight, nine}},
		"readers in a short burst":          {[]string{"eager n2", "short burst", "store 9", "replicate", "commit 9"}, []string{eight, nine}},
		"one at a time":                     {[]string{"hang", "replicate", "urge", "commit 8", "commit 9"}, []string{eight}},
		"one after the other":               {[]string{"hang", "replicate", "urge", "commit 8", "commit 9", "answer"}, []string{eight, nine}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				_, inmem := raft.NewInmemTransport("n1")
				inner, news, gate := &noting{Inner: inmem}, &News{}, make(chan struct{})
				trans := WrapRaft(inner, NewRounds(), Local{News: news})
				defer trans.Close()
				defer close(gate)
				news.Stored(9)
				inRow := func(entries int) {
					for range entries { // only their times count
						news.Stored(8)
						news.Committed(8, 2)
					}
				}
				steps := map[string]func(){
					"replicate": func() {
						req := &raft.AppendEntriesRequest{RPCHeader: raft.RPCHeader{Addr: []byte("n1")}, Term: 2, PrevLogEntry: 7, PrevLogTerm: 1,
							Entries: []*raft.Log{{Index: 8, Term: 2}, {Index: 9, Term: 2}}, LeaderCommitIndex: 7}
						if err := trans.AppendEntries("n2", "n2", req, &raft.AppendEntriesResponse{}); err != nil {
							t.Fatal(err)
						}
					},
					"urge":               news.Urge,
					"announce":           func() { news.Announce(true) },
					"store 10":           func() { news.Stored(10) },
					"commit 8":           func() { news.Committed(8, 2) },
					"commit 9":           func() { news.Committed(9, 2) },
					"commit 9 of term 3": func() { news.Committed(9, 3) },
					"eager n2":           func() { news.SetEager([]raft.ServerID{"n2"}) },
					"eager n3":           func() { news.SetEager([]raft.ServerID{"n3"}) },
					"eager nobody":       func() { news.SetEager(nil) },
					"store 9":            func() { news.Stored(9) },
					"pause":              func() { time.Sleep(busyGap) },
					"burst":              func() { inRow(40) },
					"short burst":        func() { inRow(8) },
					"refuse":             func() { inner.refuses = true },
					"hang":               func() { inner.gate = gate },
					"answer":             func() { gate <- struct{}{} },
				}
				for _, step := range c.steps {
					steps[step]()
					synctest.Wait()
				}
				if !slices.Equal(inner.notices, c.want) {
					t.Errorf("the follower heard %q, want %q", inner.notices, c.want)
				}
			})
		})
	}
}

func TestAFollowerWithReadersCommitsBeforeItSyncsNewEntries(t *testing.T) {
	const call = "2 entries after 7, commit 8"
	for tailed, want := range map[bool][]string{false: {call}, true: {"0 entries after 7, commit 7", call}} {
		_, inner := raft.NewInmemTransport("n2")
		trans := WrapRaft(inner, NewRounds(), Local{Tailed: func() bool { return tailed }})
		defer trans.Close()
		trans.pass(raft.RPC{Command: &raft.AppendEntriesRequest{Term: 2, PrevLogEntry: 7, PrevLogTerm: 1,
			Entries: []*raft.Log{{Index: 8, Term: 2}, {Index: 9, Term: 2}}, LeaderCommitIndex: 8}})
		var got []string
		for len(trans.Consumer()) > 0 {
			req := (<-trans.Consumer()).Command.(*raft.AppendEntriesRequest)
			got = append(got, fmt.Sprintf("%d entries after %d, commit %d", len(req.Entries), req.PrevLogEntry, req.LeaderCommitIndex))
		}
		if !slices.Equal(got, want) {
			t.Errorf("readers wait: %t; raft got %q, want %q", tailed, got, want)
		}
	}
}
