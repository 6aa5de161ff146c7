package consensus

// start finds the cluster and starts Raft.
//
// A node with data goes on where it was. An empty one takes part in the making
// of a cluster only when every peer of the set is empty too and names the same
// set: the first in order writes the configuration, the others wait for it. If
// a peer has data, the cluster exists; its configuration must then contain this
// very disk, or the disk was emptied and must not answer under its old name.
func (n *Node) start() {
	defer n.tasks.Done()
	defer close(n.started)
	if err := n.prepare(); err != nil {
		if n.lifetime.Err() == nil {
			n.failWith(StartExitCode(err), err)
		}
		return
	}
	if err := n.startRaft(); err != nil {
		if n.lifetime.Err() == nil {
			n.failWith(StartExitCode(err), err)
		}
		return
	}
	if err := n.members.keepJoining(); err != nil && n.lifetime.Err() == nil {
		n.failWith(StartExitCode(err), err)
	}
}

// prepare fetches a damaged state anew and finds the cluster, before Raft runs.
func (n *Node) prepare() error {
	if n.files.resyncing() {
		if err := n.repair.fetchState(); err != nil {
			return err
		}
	}
	return n.members.findCluster()
}

// startRaft starts Raft and the loops that need it.
func (n *Node) startRaft() error {
	n.setWaiting("raft is starting")
	r, err := n.files.startRaft()
	if err != nil {
		return err
	}
	n.writes.begin(r)
	n.reads.begin(r)
	n.tasks.Add(7)
	n.raft.Store(r)
	go n.leader.watchLeadership(r)
	go n.succession.watchLeader(r)
	go n.succession.paceElections(r)
	go n.succession.watchLosses(r)
	go n.succession.promptElections(r)
	go n.members.discoverPeers()
	go n.members.driveChanges()
	return nil
}
