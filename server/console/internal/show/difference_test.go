package show

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
)

func TestADifferenceHasBothTexts(t *testing.T) {
	t.Parallel()
	random := rand.New(rand.NewPCG(1, 2))
	text := func(most int) (lines []string) {
		for range random.IntN(most) {
			lines = append(lines, strconv.Itoa(random.IntN(4)))
		}
		return lines
	}
	for i := range 500 {
		most := []int{8, 1200}[i/490] // the last texts are too long for the search
		a, b := text(most), text(most)
		var gotA, gotB []string
		for _, line := range compareLines(a, b) {
			if line.Sign != "+" {
				gotA = append(gotA, line.Text)
			}
			if line.Sign != "-" {
				gotB = append(gotB, line.Text)
			}
		}
		if !slices.Equal(gotA, a) || !slices.Equal(gotB, b) {
			t.Fatalf("got %v and %v, want %v and %v", gotA, gotB, a, b)
		}
	}
	if got, want := fmt.Sprint(DifferenceOf([]byte("1\n2\n3\n4\n5\n6"), []byte("1\n2\n3\n4\n6\n7"))), "[{  …} {  3} {  4} {- 5} {  6} {+ 7}]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
