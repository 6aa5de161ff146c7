package goroutines

import (
	"runtime"
	"sync/atomic"
)

// Function recognizes the frames of one function. It remembers its answers, because a worker asks about the same few
// frames at each step, and looking up a name is slow.
type Function struct {
	Name    string
	answers [256]atomic.Uint64 // a return address, shifted left, and 1 if it lies in the function
}

// Has reports whether a result of runtime.Callers lies in the function.
func (f *Function) Has(pc uintptr) bool {
	slot := &f.answers[pc%uintptr(len(f.answers))]
	answer := slot.Load()
	if answer>>1 != uint64(pc) {
		answer = uint64(pc) << 1
		if runtime.FuncForPC(pc-1).Name() == f.Name {
			answer |= 1
		}
		slot.Store(answer)
	}
	return answer&1 != 0
}
