package rows

import "encoding/binary"

// Table is the name of the engine's state machine and of its table.
const Table = "workflows"

// Each row key begins with one of these bytes, which says what kind of row it is. The table in doc.go explains each
// kind.
const (
	KindDefinition = 'd'
	KindNewRuns    = 'n'
	KindID         = 'i'
	KindOlder      = 'h'
	KindRun        = 'r'
	KindChain      = 'f'
	KindDetails    = 'm'
	KindOutcome    = 'o'
	KindReady      = 'b'
	KindEntry      = 'e'
	KindUnread     = 'S'
	KindKeptStart  = 'G'
	KindCarry      = 's'
	KindTimer      = 't'
	KindFailing    = 'F'
	KindRequest    = 'q'
	KindCall       = 'C'
	KindPosition   = 'p'
	KindChild      = 'c'
	KindKept       = 'g'
	KindLateWait   = 'L'
	KindNextWait   = 'J'
	KindCutSpawn   = 'N'
	KindNextChild  = 'a'
	KindUpdate     = 'u'
	KindAnswered   = 'U'
	KindOldChain   = 'I'
	KindAwait      = 'v'
	KindWaiter     = 'w'
	KindWanted     = 'k'
	KindWants      = 'W'
	KindLate       = 'l'
	KindLook       = 'j'
	KindBacklog    = 'H'
	KindBulk       = 'X'
	KindIndex      = 'x'
	KindEnded      = 'z'
	KindEndedCount = 'y'
	KindQueue      = 'Q'
	KindQueueKey   = 'K'
	KindLine       = 'A'
	KindOldest     = 'O'
	KindTurn       = 'T'
	KindBusy       = 'B'
	KindRunClaim   = 'R'
	KindStepClaim  = 'P'

	KindUnfinished  = 'D'
	KindCompensated = 'E'
	KindForgotten   = 'Y'
	KindAnswers     = 'Z'
	KindDeleted     = 'V'
)

// usualKey is a capacity that few keys outgrow.
const usualKey = 64

// NameKey returns a row key that consists of the kind byte and the name.
func NameKey(kind byte, name []byte) []byte {
	return append(append(make([]byte, 0, usualKey), kind), name...)
}

// NumberKey returns a row key that consists of the kind byte and the number as 8 big-endian bytes.
func NumberKey(kind byte, number uint64) []byte {
	return binary.BigEndian.AppendUint64(append(make([]byte, 0, 9), kind), number)
}

// PairKey returns a row key that consists of the kind byte and both numbers, each as 8 big-endian bytes.
func PairKey(kind byte, number, second uint64) []byte {
	key := binary.BigEndian.AppendUint64(append(make([]byte, 0, 17), kind), number)
	return binary.BigEndian.AppendUint64(key, second)
}

// PairsOf returns the range [lo, hi) of all keys that begin with a kind and a number.
func PairsOf(kind byte, number uint64) (lo, hi []byte) {
	return NumberKey(kind, number), NumberKey(kind, number+1)
}

// UpdateKey returns the row key of a run's update.
func UpdateKey(number uint64, id []byte) []byte {
	return append(NumberKey(KindUpdate, number), id...)
}

// TextKey returns a row key that consists of the kind byte, the text, a zero byte, and the number as 8 big-endian
// bytes.
func TextKey(kind byte, text []byte, number uint64) []byte {
	key := append(append(make([]byte, 0, len(text)+10), kind), text...)
	return binary.BigEndian.AppendUint64(append(key, 0), number)
}

// TextEnd returns an exclusive upper bound for all TextKey keys with this kind and text.
func TextEnd(kind byte, text []byte) []byte {
	return append(append([]byte{kind}, text...), 1)
}

// PrefixEnd returns an exclusive upper bound for the keys with the given prefix.
func PrefixEnd(prefix []byte) []byte {
	end := Clone(prefix)
	for len(end) > 0 && end[len(end)-1] == 0xff {
		end = end[:len(end)-1]
	}
	if len(end) == 0 {
		return nil
	}
	end[len(end)-1]++
	return end
}

// EndedKey returns a run's key in the index that sorts a workflow's ended runs by their end time.
func EndedKey(r *Run) []byte {
	return append(append(NameKey(KindEnded, r.Type), 0), Pair(uint64(r.Ended), r.Number)...)
}
