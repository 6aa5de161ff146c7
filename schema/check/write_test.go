package check

import (
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/edri-io/edri/event"
)

func TestAFileIsWrittenAsItIsRead(t *testing.T) {
	t.Parallel()
	const want = `set: shop
types:
  chat.session:
    kept: true
    kind: tunnel
  order.place:
    data:
      $ref: '#/schemas/Order'
    kind: request
    response:
      type: object
  order.price:
    kind: request
    recorded: false
  order.seen:
    data:
      type: object
closed:
- order.
schemas:
  Order:
    properties:
      items:
        type: array
    required:
    - items
    type: object
`
	text, err := parse(t, shop).YAML()
	if err != nil || string(text) != want {
		t.Errorf("got error %v,\n%s\nwant\n%s", err, text, want)
	}
}

func TestWrittenFilesMeanTheSame(t *testing.T) {
	t.Parallel()
	texts := append([]string{"true", "~", "1", "1.0", "0x1", "1e400", "2020-01-01", "a: b", "#a", "- a", "yes", "<<", "a\r\nb ", "\u2028\u0085\u0001", "'", "null"}, someTexts...)
	rapid.Check(t, func(t *rapid.T) {
		d := drawer{t, true}
		name, schemas := pick(d, texts), d.schemas()
		data := map[string]any{"title": pick(d, texts), "enum": distinct([]any{pick(d, texts), d.value(3)}), "properties": map[string]any{name: d.schema(1)}}
		typ, err := typeOfValues(data, schemas)
		if err != nil {
			t.Skip("nothing to check:", err)
		}
		text, err := (&File{Set: "b", Types: []*Type{typ}}).YAML()
		if err != nil {
			t.Fatal(err)
		}
		again, err := Parse("again.yaml", text)
		if err != nil {
			t.Fatalf("%v\n%s", err, text)
		}
		if got, want := string(again.Types[0].Encode()), string(typ.Encode()); got != want {
			t.Fatalf("got\n%s\nwant\n%s\nfrom\n%s", got, want, text)
		}
	})
}

func TestTypesOfDifferentFilesMayNotFit(t *testing.T) {
	t.Parallel()
	of := func(name, schema string) *Type {
		return parse(t, "set: a", "types: {"+name+": {data: {$ref: '#/schemas/A'}}}", "schemas: {A: "+schema+"}").Types[0]
	}
	f := File{Set: "a", Types: []*Type{of("b", "{type: string}"), of("c", "{type: array}")}}
	_, err := f.YAML()
	checkCode(t, err, event.CodeInvalid)
	if _, err = f.AsyncAPI("1"); !strings.Contains(errorText(err), "different schemas by the name A") {
		t.Errorf("got error %v", err)
	}
}
