package wakeup

// Send puts a token into c unless c is full. With a capacity of one, many calls wake the receiver once.
func Send(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
