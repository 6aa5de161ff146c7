package disk

import (
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/internal/shared"
)

const (
	// The reserve is the disk space that a node keeps free. By default it is maxDiskReserve or a twentieth of the disk,
	// whichever is less.
	maxDiskReserve      = 512 << 20
	diskReserveFraction = 20
	diskMarginFraction  = 8
)

// Space is how much room the data directory's file system has, in bytes.
type Space struct {
	Free, Total uint64 // total is 0 if the space is unknown
	Reserve     uint64
	Tight       bool // free space fell below the reserve, and has not yet reached recoveryThreshold
}

// Low reports whether free space is below the reserve, or has not yet recovered by a safe margin.
func (d Space) Low() bool { return d.Total > 0 && (d.Free < d.Reserve || d.Tight) }

// Shortage describes, for an alarm or an error, how much free space a nearly full disk should have.
func (d Space) Shortage() string {
	if d.Free < d.Reserve {
		return fmt.Sprintf("below its reserve of %d MiB", d.Reserve>>20)
	}
	return fmt.Sprintf("but fell below its reserve of %d MiB and needs %d MiB to recover", d.Reserve>>20, d.recoveryThreshold()>>20)
}

// recoveryThreshold returns the free space at which a low disk counts as recovered: the reserve plus a margin. Without
// the margin, each deleted log file would allow writes again for a second, and the leadership would keep moving between
// nearly full nodes.
func (d Space) recoveryThreshold() uint64 { return d.Reserve + d.Reserve/diskMarginFraction }

// Disk measures the data directory's file system.
type Disk struct {
	space   func() (free, total uint64, err error) // see Config.DiskSpace
	reserve uint64                                 // bytes to keep free; 0 selects the default
	alarms  *shared.Alarms

	measuring sync.Mutex // held while measuring the disk and storing the result
	Latest    atomic.Pointer[Space]
}

// New returns a Disk that has not been measured yet. A reserve of 0 bytes selects the default.
func New(space func() (free, total uint64, err error), reserve uint64, alarms *shared.Alarms) *Disk {
	d := &Disk{space: space, reserve: reserve, alarms: alarms}
	d.Latest.Store(&Space{})
	return d
}

const diskAlarm = "measuring the disk"

// Measure reads and stores the free disk space. This is cheap, because the file system answers from memory.
func (d *Disk) Measure(self raft.ServerID) Space {
	d.measuring.Lock()
	defer d.measuring.Unlock()
	free, total, err := d.space()
	if err != nil {
		d.alarms.Raise(diskAlarm, fmt.Sprintf("the free space of %s is not known: %v", self, err))
		return *d.Latest.Load() // keep using the last measurement
	}
	d.alarms.Clear(diskAlarm)
	reserve := d.reserve
	if reserve == 0 {
		reserve = min(maxDiskReserve, total/diskReserveFraction)
	}
	now := Space{Free: free, Total: total, Reserve: reserve}
	now.Tight = d.Latest.Load().Low() && free < now.recoveryThreshold()
	d.Latest.Store(&now)
	return now
}
