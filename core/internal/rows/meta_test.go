package rows

import "testing"

func FuzzDecodeMeta(f *testing.F) {
	m := Meta{Index: 1, Term: 2, Stamp: 3, Floor: 1, Trimmed: 1, Leader: "n1"}
	f.Add(AppendMeta(nil, &m))
	f.Fuzz(func(t *testing.T, row []byte) {
		m, err := DecodeMeta(row)
		if err != nil {
			return
		}
		if again, err := DecodeMeta(AppendMeta(nil, &m)); err != nil || again != m {
			t.Fatalf("%+v again is %+v, error %v", m, again, err)
		}
	})
}
