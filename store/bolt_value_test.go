package store

import (
	"fmt"
	"path/filepath"
	"testing"

	"go.etcd.io/bbolt"
)

func TestBoltValueFindsWhatIsThere(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "file")
	err := CreateBolt(nil, path, func(tx *bbolt.Tx) error {
		for _, name := range []string{"large", "small"} { // the small one lies inline
			b, err := tx.CreateBucket([]byte(name))
			if err != nil {
				return err
			}
			for i := range map[string]int{"large": 20_000, "small": 3}[name] {
				if err := b.Put(fmt.Appendf(nil, "%06d", 2*i), fmt.Appendf(nil, "%s %d", name, 2*i)); err != nil {
					return err
				}
			}
		}
		return nil
	}, nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ bucket, key, want string }{
		{"large", "000000", "large 0"}, {"large", "012346", "large 12346"}, {"large", "039998", "large 39998"},
		{"small", "000004", "small 4"}, {"large", "012347", ""}, {"large", "x", ""}, {"large", "", ""}, {"none", "000000", ""},
	} {
		got, err := BoltValue(path, []byte(c.bucket), []byte(c.key))
		if string(got) != c.want || err != nil {
			t.Errorf("%s of %s: got %q, %v, want %q", c.key, c.bucket, got, err, c.want)
		}
	}
}
