package consensus

import (
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"
)

const (
	// The reserve is the disk space that a node keeps free. By default it is maxDiskReserve or a twentieth of the disk,
	// whichever is less.
	maxDiskReserve      = 512 << 20
	diskReserveFraction = 20
	diskMarginFraction  = 8
)

// diskSpace is how much room the data directory's file system has, in bytes.
type diskSpace struct {
	free, total uint64 // total is 0 if the space is unknown
	reserve     uint64
	tight       bool // free space fell below the reserve, and has not yet reached recoveryThreshold
}

// low reports whether free space is below the reserve, or has not yet recovered by a safe margin.
func (d diskSpace) low() bool { return d.total > 0 && (d.free < d.reserve || d.tight) }

// shortage describes, for an alarm or an error, how much free space a nearly full disk should have.
func (d diskSpace) shortage() string {
	if d.free < d.reserve {
		return fmt.Sprintf("below its reserve of %d MiB", d.reserve>>20)
	}
	return fmt.Sprintf("but fell below its reserve of %d MiB and needs %d MiB to recover", d.reserve>>20, d.recoveryThreshold()>>20)
}

// recoveryThreshold returns the free space at which a low disk counts as recovered: the reserve plus a margin. Without
// the margin, each deleted log file would allow writes again for a second, and the leadership would keep moving between
// nearly full nodes.
func (d diskSpace) recoveryThreshold() uint64 { return d.reserve + d.reserve/diskMarginFraction }

// disk measures the data directory's file system.
type disk struct {
	space   func() (free, total uint64, err error) // see Config.DiskSpace
	reserve uint64                                 // bytes to keep free; 0 selects the default
	alarms  *alarms

	measuring sync.Mutex // held while measuring the disk and storing the result
	latest    atomic.Pointer[diskSpace]
}

func newDisk(space func() (free, total uint64, err error), reserve uint64, alarms *alarms) *disk {
	d := &disk{space: space, reserve: reserve, alarms: alarms}
	d.latest.Store(&diskSpace{})
	return d
}

const diskAlarm = "measuring the disk"

// measure reads and stores the free disk space. This is cheap, because the file system answers from memory.
func (d *disk) measure(self raft.ServerID) diskSpace {
	d.measuring.Lock()
	defer d.measuring.Unlock()
	free, total, err := d.space()
	if err != nil {
		d.alarms.raise(diskAlarm, fmt.Sprintf("the free space of %s is not known: %v", self, err))
		return *d.latest.Load() // keep using the last measurement
	}
	d.alarms.clear(diskAlarm)
	reserve := d.reserve
	if reserve == 0 {
		reserve = min(maxDiskReserve, total/diskReserveFraction)
	}
	now := diskSpace{free: free, total: total, reserve: reserve}
	now.tight = d.latest.Load().low() && free < now.recoveryThreshold()
	d.latest.Store(&now)
	return now
}
