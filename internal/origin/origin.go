package origin

import (
	"encoding/binary"
	"encoding/hex"
	"hash/fnv"
	"strconv"
	"strings"

	"github.com/edri-io/edri/event"
)

// MaxLinks is how many links an event may cross.
const MaxLinks = 8

const (
	idBytes  = len(event.Epoch{})
	wayBytes = 8
)

// Extend appends to dst the origin that a request gets when it leaves a cluster. The request has
// the origin o and a position there.
func Extend(dst []byte, o string, cluster event.Epoch, position event.Position) []byte {
	if o == "" {
		dst = binary.AppendUvarint(dst, uint64(position))
	}
	return append(append(dst, o...), cluster[:]...)
}

// Copy is Extend for an event that is copied over a link. The number link is the same for all events of a
// link, and differs from the numbers of earlier links between the two clusters.
func Copy(dst []byte, o string, from Lineage, link uint64, position event.Position) []byte {
	first, way, ids := parts(o)
	var input [idBytes + 8]byte
	copy(input[:], way)
	if o == "" {
		epoch := from.At(position)
		first = uint64(position)
		copy(input[:], epoch[:])
	}
	binary.BigEndian.PutUint64(input[idBytes:], link)
	hash, cluster := fnv.New64a(), from.Cluster()
	_, _ = hash.Write(input[:]) // it never fails
	dst = binary.BigEndian.AppendUint64(binary.AppendUvarint(dst, first), hash.Sum64())
	return append(append(dst, ids...), cluster[:]...)
}

// Way returns the way together with the ids, and the position in the first cluster. Both are zero if
// the origin has no way.
func Way(o string) (string, event.Position) {
	position, way, ids := parts(o)
	if way == "" {
		return "", 0
	}
	return o[len(o)-len(ids)-wayBytes:], event.Position(position)
}

// parts returns the parts of an origin. All are zero if o is malformed.
func parts(o string) (position uint64, way, ids string) {
	var head [binary.MaxVarintLen64]byte
	position, n := binary.Uvarint(head[:copy(head[:], o)])
	size := (len(o) - n) % idBytes
	if n <= 0 || size != 0 && size != wayBytes {
		return 0, "", ""
	}
	return position, o[n : n+size], o[n+size:]
}

// split is parts without the way.
func split(o string) (position uint64, ids string) {
	position, _, ids = parts(o)
	return position, ids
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

// First returns the cluster in which the event was appended, zero for the empty origin.
func First(o string) (cluster event.Epoch) {
	_, ids := split(o)
	copy(cluster[:], ids)
	return cluster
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

// Parse is the inverse of Text and Route, for a request.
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
