package consensus

import (
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"
)

const (
	// The default reserve is this, or a twentieth of the disk where that is less.
	maxDiskReserve      = 512 << 20
	diskReserveFraction = 20
	diskMarginFraction  = 8
)

// diskSpace is how much room the data directory's file system has, in bytes.
type diskSpace struct {
	free, total uint64 // total 0: unknown
	reserve     uint64
	tight       bool // the reserve was gone, and is not back with the margin
}

// low reports whether the reserve is gone, or has hardly come back.
func (d diskSpace) low() bool { return d.total > 0 && (d.free < d.reserve || d.tight) }

// shortage says how a low disk is short of space.
func (d diskSpace) shortage() string {
	if d.free < d.reserve {
		return fmt.Sprintf("below its reserve of %d MiB", d.reserve>>20)
	}
	return fmt.Sprintf("but fell below its reserve of %d MiB and needs %d MiB to recover", d.reserve>>20, d.enoughAgain()>>20)
}

// enoughAgain is how much must be free for a reserve that was gone to count again.
// Without a margin a few truncated files would let writes in for a second, over
// and over, and the leadership move between nodes that are all about full.
func (d diskSpace) enoughAgain() uint64 { return d.reserve + d.reserve/diskMarginFraction }

// disk measures the data directory's file system.
type disk struct {
	space   func() (free, total uint64, err error) // as Config.DiskSpace
	reserve uint64                                 // 0: the default
	alarms  *alarms

	measuring sync.Mutex // held while latest is measured and stored
	latest    atomic.Pointer[diskSpace]
}

func newDisk(space func() (free, total uint64, err error), reserve uint64, alarms *alarms) *disk {
	d := &disk{space: space, reserve: reserve, alarms: alarms}
	d.latest.Store(&diskSpace{})
	return d
}

const diskAlarm = "measuring the disk"

// measure looks how much room there is. The file system answers from memory.
func (d *disk) measure(self raft.ServerID) diskSpace {
	d.measuring.Lock()
	defer d.measuring.Unlock()
	free, total, err := d.space()
	if err != nil {
		d.alarms.raise(diskAlarm, fmt.Sprintf("the free space of %s is not known: %v", self, err))
		return *d.latest.Load() // the last measurement holds
	}
	d.alarms.clear(diskAlarm)
	reserve := d.reserve
	if reserve == 0 {
		reserve = min(maxDiskReserve, total/diskReserveFraction)
	}
	now := diskSpace{free: free, total: total, reserve: reserve}
	now.tight = d.latest.Load().low() && free < now.enoughAgain()
	d.latest.Store(&now)
	return now
}
