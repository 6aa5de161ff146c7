package main

import (
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"time"

	"github.com/edri-io/edri/internal/base/oslimit"
)

const (
	// busyReserve is the garbage that a busy node collects at a time. See ADR 44.
	busyReserve = 24 << 20
	// Large events and blobs fill busyReserve many times a second. The reserve then grows to last for bulkCycle, but to
	// no more than bulkReserve.
	bulkCycle   = 150 * time.Millisecond
	bulkReserve = 64 << 20
	// A node is busy if its collections come within busyCycle of each other.
	busyCycle = 2 * time.Second
	// Go's default lets a heap grow to minHeap, or by usualPercent. It scales both by the percentage.
	minHeap      = 4 << 20
	usualPercent = 100
)

// heap is the result of a collection.
type heap struct {
	live     uint64
	pointers uint64 // bytes that the collector reads: objects with pointers, stacks, globals
	cycle    time.Duration
	garbage  uint64 // bytes allocated during the cycle
}

// percent returns by how much the heap may grow until the next collection, as GOGC does.
//
// A collection costs in proportion to the bytes with pointers, and a node's large tables have none.
// With Go's default a small heap is collected many times a second, and a large one reserves
// more memory than it gains from. Garbage gets at most a quarter of the node's remaining memory.
func (h heap) percent(memory uint64) int {
	reserve := min(h.live, busyReserve)
	if h.cycle < busyCycle {
		reserve = busyReserve
	}
	reserve = min(max(reserve, h.pointers), max(h.live, busyReserve))
	reserve = max(reserve, min(uint64(float64(h.garbage)*float64(bulkCycle)/float64(max(h.cycle, 1))), bulkReserve))
	reserve = min(reserve, (max(memory, h.live)-h.live)/4)
	percent := usualPercent * max(reserve, minHeap) / max(h.live, minHeap)
	return int(max(percent/10*10, 10)) // in steps, since each change stops the world
}

// paceCollector sets the collector's percentage after each collection, as long as the process lives.
func paceCollector() {
	samples := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/scan/total:bytes"}, {Name: "/gc/heap/allocs:bytes"}}
	last, allocated, percent := time.Time{}, uint64(0), usualPercent
	memory := uint64(oslimit.Memory())
	var collected func()
	collected = func() {
		metrics.Read(samples)
		h := heap{live: samples[0].Value.Uint64(), pointers: samples[1].Value.Uint64(), cycle: time.Since(last)}
		h.garbage = samples[2].Value.Uint64() - allocated
		last, allocated = time.Now(), allocated+h.garbage
		if next := h.percent(memory); next != percent {
			percent = next
			debug.SetGCPercent(percent)
		}
		afterCollection(collected)
	}
	afterCollection(collected)
}

// afterCollection calls f once, after the next collection.
func afterCollection(f func()) {
	runtime.AddCleanup(new(*byte), func(f func()) { f() }, f) // with a pointer, so that it is allocated by itself
}
