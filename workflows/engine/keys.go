package engine

import "encoding/binary"

const machineName = "workflows"

// Kinds of rows, see doc.go.
const (
	kindDefinition = 'd'
	kindNewRuns    = 'n'
	kindID         = 'i'
	kindOlder      = 'h'
	kindRun        = 'r'
	kindChain      = 'f'
	kindDetails    = 'm'
	kindOutcome    = 'o'
	kindReady      = 'b'
	kindEntry      = 'e'
	kindUnread     = 'S'
	kindKeptStart  = 'G'
	kindCarry      = 's'
	kindTimer      = 't'
	kindFailing    = 'F'
	kindRequest    = 'q'
	kindCall       = 'C'
	kindPosition   = 'p'
	kindChild      = 'c'
	kindKept       = 'g'
	kindLateWait   = 'L'
	kindNextWait   = 'J'
	kindCutSpawn   = 'N'
	kindNextChild  = 'a'
	kindUpdate     = 'u'
	kindAnswered   = 'U'
	kindOldChain   = 'I'
	kindAwait      = 'v'
	kindWaiter     = 'w'
	kindWanted     = 'k'
	kindWants      = 'W'
	kindLate       = 'l'
	kindLook       = 'j'
	kindBacklog    = 'H'
	kindBulk       = 'X'
	kindIndex      = 'x'
	kindEnded      = 'z'
	kindEndedCount = 'y'
	kindQueue      = 'Q'
	kindQueueKey   = 'K'
	kindLine       = 'A'
	kindOldest     = 'O'
	kindTurn       = 'T'
	kindBusy       = 'B'
	kindRunClaim   = 'R'
	kindStepClaim  = 'P'

	kindUnfinished  = 'D'
	kindCompensated = 'E'
	kindForgotten   = 'Y'
)

func nameKey(kind byte, name []byte) []byte { return append([]byte{kind}, name...) }

func numberKey(kind byte, number uint64) []byte {
	return binary.BigEndian.AppendUint64(append(make([]byte, 0, 9), kind), number)
}

func pairKey(kind byte, number, second uint64) []byte {
	key := binary.BigEndian.AppendUint64(append(make([]byte, 0, 17), kind), number)
	return binary.BigEndian.AppendUint64(key, second)
}

// pairsOf returns the bounds of the rows of a kind and a number.
func pairsOf(kind byte, number uint64) (lo, hi []byte) {
	return numberKey(kind, number), numberKey(kind, number+1)
}

func updateKey(number uint64, id []byte) []byte {
	return append(numberKey(kindUpdate, number), id...)
}

// textKey is a key of a kind, a text, and a number behind it.
func textKey(kind byte, text []byte, number uint64) []byte {
	key := append(append(make([]byte, 0, len(text)+10), kind), text...)
	return binary.BigEndian.AppendUint64(append(key, 0), number)
}

// textEnd is beyond every textKey of a text.
func textEnd(kind byte, text []byte) []byte {
	return append(append([]byte{kind}, text...), 1)
}

// second is the last number of a key.
func second(key []byte) uint64 { return binary.BigEndian.Uint64(key[len(key)-8:]) }
