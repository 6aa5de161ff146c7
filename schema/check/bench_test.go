package check

import "testing"

// orderSchema and order are about those of an application; the event has 256 bytes of data.
const (
	orderSchema = `{"type":"object","required":["id","customer","items","total"],"properties":{
		"id":{"type":"string","minLength":1,"maxLength":64},
		"customer":{"type":"string"},
		"currency":{"enum":["EUR","USD","GBP"]},
		"total":{"type":"number","minimum":0},
		"paid":{"type":"boolean"},
		"items":{"type":"array","minItems":1,"items":{"type":"object","required":["sku","count"],"properties":{
			"sku":{"type":"string"},"count":{"type":"integer","minimum":1},"price":{"type":"number"}}}},
		"note":{"type":["string","null"]}}}`
	order = `{"id":"order-1048576","customer":"customer/42","currency":"EUR","total":129.95,"paid":true,` +
		`"items":[{"sku":"B-1001","count":2,"price":49.99},{"sku":"C-77-long","count":1,"price":29.97}],` +
		`"note":"please leave it with the neighbour, thanks","ref":"a1b2c3d4"}`
)

func BenchmarkCheck(b *testing.B) {
	schema, err := decode([]byte(orderSchema), maxFileLevels)
	if err != nil {
		b.Fatal(err)
	}
	l, err := newLibrary(&part{schema: schema})
	if err != nil {
		b.Fatal(err)
	}
	p := compileText(b, orderSchema, "")
	for _, c := range []struct {
		name  string
		check func([]byte) error
	}{
		{"scanner", func(data []byte) error { return p.check("application/json", data) }},
		{"library", l.check},
	} {
		b.Run(c.name, func(b *testing.B) {
			data := []byte(order)
			b.SetBytes(int64(len(data)))
			b.ReportAllocs()
			for b.Loop() {
				if err := c.check(data); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
