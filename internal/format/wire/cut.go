package wire

// Cut splits a message of repeated fields between two of them. The frame has at most limit bytes, or a
// single field. A malformed message stays whole, for its receiver to refuse.
func Cut(message []byte, limit int) (frame, rest []byte) {
	end := 0
	for f := Walk(message); len(message) > limit && f.Next(); {
		next := len(message) - len(f.rest)
		if end > 0 && next > limit {
			return message[:end:end], message[end:]
		}
		end = next
	}
	return message, nil
}
