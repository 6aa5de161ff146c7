package linkfields_test

import (
	"reflect"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/server/linkfields"
)

func TestEverySettingHasAFieldThatSetsAndUnsetsIt(t *testing.T) {
	t.Parallel()
	var c client.LinkConfig
	for _, f := range linkfields.Of(&c) {
		text := map[string]string{"SIZE": "3MiB", "DURATION": "2d"}[f.Value]
		if text == "" {
			text = f.Name + ",x"
		} else if f.Set("much") == nil {
			t.Errorf("%s takes a word", f.Name)
		}
		if err := f.Set(text); err != nil || f.Text() != text {
			t.Errorf("%s: got %q, %v, want %q", f.Name, f.Text(), err, text)
		}
	}
	for field, value := range reflect.ValueOf(c).Fields() {
		if field.IsExported() && value.IsZero() {
			t.Errorf("no field sets %s", field.Name)
		}
	}
	for _, f := range linkfields.Of(&c) {
		if err := f.Set(""); err != nil {
			t.Errorf("unset %s: %v", f.Name, err)
		}
	}
	if !reflect.ValueOf(c).IsZero() {
		t.Errorf("got %+v, want no settings", c)
	}
}
