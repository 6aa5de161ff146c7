package forward

import (
	"crypto/sha256"
	"fmt"
	"strconv"
	"strings"
)

const streamsMark = " streams:"

// Streams selects the streams whose requests a member takes. The zero value selects all. It has the length
// and digest of a prefix, because the prefix itself may be too long for a member's name.
type Streams struct {
	length int
	digest string
}

// WithStreams returns the name of a member that takes only requests of the streams with a prefix.
func WithStreams(member, prefix string) string {
	if prefix == "" {
		return member
	}
	return fmt.Sprintf("%s%s%d:%s", member, streamsMark, len(prefix), digestOf(prefix))
}

// StreamsOf returns the streams in the name of a member.
func StreamsOf(member string) Streams {
	_, streams, _ := strings.Cut(member, streamsMark)
	number, digest, _ := strings.Cut(streams, ":")
	length, _ := strconv.Atoi(number) // 0 if the name has none
	return Streams{length, digest}
}

// Has reports whether a stream is selected.
func (s Streams) Has(stream string) bool {
	return s.length <= 0 || len(stream) >= s.length && digestOf(stream[:s.length]) == s.digest
}

func digestOf(prefix string) string { return fmt.Sprintf("%.8x", sha256.Sum256([]byte(prefix))) }
