package rows

// The payload of a timer begins with one of these bytes, which says what is due. BE8 means 8 bytes, big-endian.
const (
	// An event's backoff ends. Payload: BE8 generation, BE8 position.
	TimerWait = 'w'
	// A request expires. Payload: BE8 position, and a BE8 end time if the outcome is kept longer than usual.
	TimerDeadline = 'd'
	// A request's outcome is deleted. Payload: BE8 position.
	TimerForget = 'f'
	// The rows that connect a request's attempts may be deleted. Payload: BE8 position of the first attempt.
	TimerCall = 'l'
	// An event is purged because its request was purged. Payload: BE8 position.
	TimerPurge = 'p'
	// An idempotency key expires. Payload: the key of its row, without the first byte.
	TimerUsed = 'k'
	// No request from the time of a former filter can be open. Payload: the key of its row, with this first byte.
	TimerFormer = KindFormer
)
