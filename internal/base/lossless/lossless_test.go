package lossless

import (
	"database/sql"
	"encoding/json"
	"errors"
	"math/big"
	"net/netip"
	"strings"
	"sync"
	"testing"
	"time"
)

type (
	money struct{ cents int }
	order struct {
		ID    string `json:"id"`
		total int
		cache int `json:"-"`
		mu    *sync.Mutex
	}
	Buyer  struct{ Name string }
	Seller struct{ Name string }
	deal   struct {
		Buyer
		*Seller
	}
	stamped struct {
		time.Time
		By string
	}
)

func TestCheckNamesWhatJSONWouldLose(t *testing.T) {
	at := time.Unix(7, 0)
	for _, c := range []struct {
		value  any
		reader Reader
		want   string // the error's beginning
	}{
		{nil, SameType, ""},
		{struct{ N cents }{1250}, SameType, "/N: only a pointer"},
		{&struct{ N cents }{1250}, SameType, ""},
		{customer{Address{"Oslo"}, 500}, SameType, "/Credit: lossless.customer is read as the lossless.Address"},
		{customer{Address{"Oslo"}, 0}, SameType, ""},
		{order{ID: "o", cache: 1, mu: new(sync.Mutex)}, SameType, ""},
		{[]any{at, big.NewInt(7), netip.IPv6Loopback(), sql.NullTime{Time: at}, stamped{Time: at}, deal{}}, OwnType, ""},
		{map[string]any{"a": []string{"é"}, "b": 7, "c": nil, "d": json.RawMessage("1")}, SameType, ""},
		{order{total: 7}, Public, ""},
		{[]*order{nil, {total: 7}}, OwnType, "/1/total: JSON leaves this field of lossless.order out: export it"},
		{map[int]money{2: {1}, 1: {1}}, Public, "/1/cents: "},
		{[]error{errors.New("declined")}, Public, "/0/s: "},
		{[]error{errors.New("declined")}, SameType, "/0: JSON cannot be decoded into the interface error"},
		{order{ID: "\xff"}, Public, "/id: the string is not UTF-8"},
		{deal{Buyer: Buyer{"ann"}}, OwnType, "/Name: "},
		{stamped{at, "ann"}, Public, "/By: lossless.stamped is written as the time.Time"},
		{struct{ N big.Int }{*big.NewInt(7)}, SameType, "/N: only a pointer"},
		{map[string]any{"id": int64(1<<53 + 1)}, SameType, "/id: this int64"},
		{[]any{at, []byte("a"), Buyer{"ann"}}, SameType, ""},
		{struct{ ID int64 }{1<<53 + 1}, Untyped, "/ID: this int64"},
		{[]any{money{7}}, SameType, "/0/cents: "},
	} {
		err := Check(c.value, c.reader)
		if (err == nil) != (c.want == "") || err != nil && !strings.HasPrefix(err.Error(), c.want) {
			t.Errorf("%#v: got %v, want %q", c.value, err, c.want)
		}
	}
}
