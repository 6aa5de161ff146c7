package gateway

import (
	"html/template"
	"strings"
	"testing"

	"github.com/edri-io/edri/gateway/internal/headers"
)

func TestPagesTreatAllNumbersAlike(t *testing.T) {
	t.Parallel()
	dot := valueOf(headers.ContentJSON, []byte(`{"a":7,"b":7.5,"c":7.0,"d":12345678901234567891,"e":1e3,"f":1e-7,"zero":0,"one":1.0,"list":["x","y"],"s":"x","null":null}`))
	for page, want := range map[string]string{
		`{{.a}} {{.b}} {{.c}} {{.d}} {{.e}} {{.f}}`:                                                     "7 7.5 7 12345678901234567891 1000 0.0000001",
		`{{printf "%.2f %.2f %6.1f %.0f" .a .b .c .d}}`:                                                 "7.00 7.50    7.0 12345678901234567891",
		`{{printf "%d %d %03d %x %d %s %v" .a .b .c .e .d .a .b}}`:                                      "7 7.5 007 3e8 12345678901234567891 7 7.5",
		`{{lt .a 10.0}} {{lt .b 10}} {{gt .b .a}} {{ge .a 7.0}} {{le .d .b}}`:                           "true true true true false",
		`{{eq .a 7.0}} {{eq .b 7}} {{ne .a .c}} {{eq .b 1 7.5}} {{gt (len .list) .one}}`:                "true false false true true",
		`{{eq .s "x"}} {{lt .s "y"}} {{eq true true}} {{eq .none "x"}} {{eq .null nil}} {{ne .none 1}}`: "true true true false true true",
		`{{if .zero}}a{{else}}b{{end}} {{index .list .one}} {{range .a}}.{{end}}`:                       "b y .......",
		`<script>f({{.a}},{{.b}},{{.d}})</script>`:                                                      "<script>f( 7 , 7.5 , 12345678901234567891 )</script>",
		`{{lt .s 1}}`:   "cannot compare a string with a number",
		`{{eq .d "x"}}`: "cannot compare a number with a string",
	} {
		var html strings.Builder
		err := template.Must(template.New("").Funcs(pageFunctions).Parse(page)).Execute(&html, dot)
		if got := html.String(); got != want && (err == nil || !strings.HasSuffix(err.Error(), want)) {
			t.Errorf("%s: got %q, %v, want %q", page, got, err, want)
		}
	}
}
