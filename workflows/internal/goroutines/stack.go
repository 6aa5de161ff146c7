package goroutines

// GrowStack gives a new goroutine the 8 KiB of stack that it is about to need. Go doubles a full stack and adjusts each
// frame on it, so growing once at the start is cheaper than growing twice in deeply nested calls.
//
//go:noinline
func GrowStack() {
	var frame [5 << 10]byte
	keepFrame(frame[:])
}

// keepFrame prevents the compiler from optimizing away the local array with which GrowStack grows the stack.
//
//go:noinline
func keepFrame([]byte) {}
