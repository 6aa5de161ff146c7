package origin

import (
	"encoding/binary"
	"encoding/hex"
	"strconv"
	"strings"

	"github.com/edri-io/edri/event"
)

// MaxLinks is how many links an event may cross.
const MaxLinks = 8

const idBytes = len(event.Epoch{})

// Extend appends to dst the origin that an event gets when it leaves a cluster. The event has
// the origin o and a position there.
func Extend(dst []byte, o string, cluster event.Epoch, position event.Position) []byte {
	if o == "" {
		dst = binary.AppendUvarint(dst, uint64(position))
	}
	return append(append(dst, o...), cluster[:]...)
}

// split returns the position and the ids. Both are zero if o is malformed.
func split(o string) (position uint64, ids string) {
	var head [binary.MaxVarintLen64]byte
	position, n := binary.Uvarint(head[:copy(head[:], o)])
	if n <= 0 || (len(o)-n)%idBytes != 0 {
		return 0, ""
	}
	return position, o[n:]
}

// Links returns how many links the event has crossed.
func Links(o string) int {
	_, ids := split(o)
	return len(ids) / idBytes
}

// Passed reports whether the event has been in a cluster before.
func Passed(o string, cluster event.Epoch) bool {
	for _, ids := split(o); ids != ""; ids = ids[idBytes:] {
		if ids[:idBytes] == string(cluster[:]) {
			return true
		}
	}
	return false
}

// Last returns the cluster from which the event came, zero for none.
func Last(o string) (cluster event.Epoch) {
	if _, ids := split(o); ids != "" {
		copy(cluster[:], ids[len(ids)-idBytes:])
	}
	return cluster
}

// Check refuses an origin that is empty, malformed or too long.
func Check(o string) error {
	if n := Links(o); n == 0 || n > MaxLinks {
		return event.Errorf(event.CodeInvalid, "origin: is malformed, or has more than %d clusters", MaxLinks)
	}
	return nil
}

// Text returns CLUSTER:POSITION of the first cluster, empty for the empty origin.
func Text(o string) string {
	position, ids := split(o)
	if ids == "" {
		return ""
	}
	return hex.EncodeToString([]byte(ids[:idBytes])) + ":" + strconv.FormatUint(position, 10)
}

// Route returns the ids of the clusters that the event has passed, in hexadecimal digits.
func Route(o string) (route []string) {
	for _, ids := split(o); ids != ""; ids = ids[idBytes:] {
		route = append(route, hex.EncodeToString([]byte(ids[:idBytes])))
	}
	return route
}

// Parse is the inverse of Text and Route.
func Parse(text string, route []string) (string, error) {
	if text == "" {
		return "", nil
	}
	_, number, _ := strings.Cut(text, ":")
	position, err := strconv.ParseUint(number, 10, 64)
	o := binary.AppendUvarint(nil, position)
	for i := 0; err == nil && i < len(route); i++ {
		o, err = hex.AppendDecode(o, []byte(route[i]))
	}
	if err != nil {
		return "", event.Errorf(event.CodeInvalid, "origin %q: %v", text, err)
	}
	return string(o), Check(string(o))
}
