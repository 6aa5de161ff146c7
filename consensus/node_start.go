package consensus

// start finds the cluster and starts Raft.
//
// A node with data continues where it stopped. An empty node helps to create a cluster only if all its peers are empty
// too and have the same list of peers. The first peer in the list writes the configuration, and the others wait for it.
//
// If a peer has data, the cluster already exists, and its configuration must contain this node's server id. Otherwise
// this node's disk was emptied, and it must not act as the old member.
func (n *Node) start() {
	defer n.env.Tasks.Done()
	defer close(n.started)
	if err := n.prepare(); err != nil {
		if n.env.Lifetime.Err() == nil {
			n.env.FailWith(StartExitCode(err), err)
		}
		return
	}
	if err := n.startRaft(); err != nil {
		if n.env.Lifetime.Err() == nil {
			n.env.FailWith(StartExitCode(err), err)
		}
		return
	}
	if err := n.members.keepJoining(); err != nil && n.env.Lifetime.Err() == nil {
		n.env.FailWith(StartExitCode(err), err)
	}
}

// prepare runs before Raft starts. It refuses a clone, replaces a damaged state with another node's copy, and finds the
// cluster. It fails if another member is too old to run beside this node.
func (n *Node) prepare() error {
	if err := n.members.refuseClone(); err != nil {
		return err
	}
	if n.files.Resyncing() {
		if err := n.repair.fetchState(); err != nil {
			return err
		}
	}
	return n.members.findCluster()
}

// startRaft starts Raft and the loops that need it. Only then are the members known.
func (n *Node) startRaft() error {
	n.env.SetWaiting("raft is starting")
	r, err := n.files.StartRaft()
	if err != nil {
		return err
	}
	n.writes.begin(r, n.files.News.Announce)
	n.reads.Begin(r)
	n.env.Tasks.Add(8)
	n.env.Raft.Store(r)
	go n.leader.WatchLeadership(r)
	go n.succession.WatchLeader(r)
	go n.succession.PaceElections(r)
	go n.succession.WatchLosses(r)
	go n.succession.PromptElections(r)
	go n.reads.MakeUpAbsences(r)
	go n.members.discoverPeers()
	go n.members.driveChanges()
	return n.members.refuseLonePeer()
}
