package sample

import (
	"math/rand/v2"
	"strconv"
)

const (
	letters = "abcdefghijklmnopqrstuvwxyz234567"
	// smallestOrder has room for one item. itemRoom is enough for one more, and for the order's end.
	smallestOrder, itemRoom = 128, 64
)

// Order returns a random order as JSON of exactly size bytes. Below 128 bytes it returns random letters.
func Order(size int) []byte {
	data := make([]byte, 0, size)
	if size < smallestOrder {
		return appendLetters(data, size)
	}
	data = appendNumber(data, `{"customer":"c-`, 100_000)
	data = appendNumber(data, `","total":`, 100_000)
	data = appendItem(append(data, `,"currency":"EUR","items":[`...))
	for len(data)+itemRoom < size {
		data = appendItem(append(data, ','))
	}
	data = append(data, `],"note":"`...)
	return append(appendLetters(data, size-len(data)-len(`"}`)), `"}`...)
}

func appendItem(data []byte) []byte {
	data = appendLetters(append(data, `{"sku":"`...), 12)
	data = appendNumber(data, `","count":`, 9)
	return append(appendNumber(data, `,"price":`, 9999), '}')
}

// appendNumber appends a text, and a number from 1 to most.
func appendNumber(data []byte, text string, most int64) []byte {
	return strconv.AppendInt(append(data, text...), 1+rand.Int64N(most), 10)
}

func appendLetters(data []byte, n int) []byte {
	var bits uint64
	for i := range n {
		if i%12 == 0 { // a letter takes 5 of the 64 bits
			bits = rand.Uint64()
		}
		data = append(data, letters[bits%32])
		bits /= 32
	}
	return data
}
