package gateway

import (
	"html/template"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/gateway/internal/headers"
)

func TestFunctionsFormatValues(t *testing.T) {
	t.Parallel()
	data := `{"at":"1999-12-31T23:30:00+01:00","day":"2000-03-05","unix":946684800.5,"price":1234567.005,"tenth":0.1,"zero":0,"no":false,
		"big":123456789012345678901234,"huge":1e999,"text":"Grüße aus Köln","empty":"","list":[],"evil":{"a":"</script>'\""}}`
	cases := map[string]string{
		`{{.at | date "2 Jan 15:04"}}|{{.at | zone "Asia/Tokyo" | date "2 Jan 15:04 MST"}}`:                            "31 Dec 23:30|1 Jan 07:30 JST",
		`{{.day | date "Mon 2006"}}|{{.unix | date "2006 05.0"}}|{{now | date "2006"}}`:                                "Sun 2000|2000 00.5|2000",
		`{{.day | zone "America/New_York" | date "2 Jan"}}|{{"2018-11-04" | zone "America/Sao_Paulo" | date "2 Jan"}}`: "5 Mar|4 Nov",
		`{{.local | date "15:04 MST"}}|{{.never | date "2006"}}|{{.never | ago}}`:                                      "00:00 UTC||",
		`{{.none | date "2006"}}|{{.text | zone "UTC" | date "2006"}}|{{.big | ago}}`:                                  "|Grüße aus Köln|123456789012345678901234",
		`{{.at | ago}}|{{.day | ago}}|{{ago .unix}}|{{ago 0}}|{{ago "1999-12-31 23:58:00"}}`:                           "1 hour ago|in 2 months|just now|30 years ago|2 minutes ago",

		`{{number .price}}|{{.price | number "1,000.00"}}|{{.price | number "1.000,0"}}|{{number "1000" .price}}`:  "1,234,567.005|1,234,567.01|1.234.567,0|1234567",
		`{{number -999.5}}|{{number "1 000" -999.5}}|{{number "1000.0" -0.01}}|{{number "012"}}|{{number .big}}`:   "-999.5|-1 000|0.0|12|123,456,789,012,345,678,901,234",
		`{{.none | number}}|{{.text | number "1000"}}|{{number "1e99999999"}}|{{size .none}}`:                      "|Grüße aus Köln|1e99999999|",
		`{{number .digits | truncate 6}}|{{number .long | truncate 6}}|{{add .long 1}}|{{ago .long | truncate 6}}`: "77777…|77777…||77777…",
		`{{size 0}}|{{size 1023}}|{{size 1536}}|{{size 1048575}}|{{size 5368709120}}`:                              "0 B|1023 B|1.5 KiB|1 MiB|5 GiB",
		`{{1 | plural "day" "days"}}|{{1200 | plural "day" "days"}}|{{.none | plural "day" "days"}}`:               "1 day|1,200 days|0 days",

		`{{add .tenth 0.2}}|{{sub 1 .tenth}}|{{mul "3" .tenth 10}}|{{div 7 2}}|{{mod 7 2}}|{{add .big 1}}`:    "0.3|0.9|3|3.5|1|123456789012345678901235",
		`{{add .none 1}}|{{div 1 0 | default "-"}}|{{mod 1 0}}|{{mod 1.5 1}}|{{add .text 1}}|{{mul .huge 0}}`: "1|-||||",
		`{{range add 1 1}}x{{end}}|{{index "abc" (sub 2 1)}}|{{if lt (div 1 3) 1}}less{{end}}`:                "xx|98|less",

		`{{.none | default "a"}}{{.empty | default "b"}}{{.list | default "c"}}{{.zero | default 1}}{{.no | default 1}}`: "abc0false",
		`{{.text | truncate 7}}|{{.text | truncate 14}}|{{.none | truncate 3}}|{{.text | truncate 0}}`:                   "Grüße…|Grüße aus Köln||…",
		`{{define "t"}}{{.a}}{{.b}}{{end}}{{template "t" dict "a" 1 "b" .day}}`:                                          "12000-03-05",
		`{{define "date"}}own{{end}}{{template "date"}}`:                                                                 "own",
		`<script>a = {{json .evil}}</script>`:                                                                            `<script>a = {"a":"\u003c/script\u003e'\""}</script>`,
		`<p data-a="{{json .evil}}">{{json .big}} {{json .none}}`:                                                        `<p data-a="{&#34;a&#34;:&#34;\u003c/script\u003e&#39;\&#34;&#34;}">123456789012345678901234 null`,

		`{{number "12.5" 1}}`:   `error: must be the number 1000`,
		`{{zone "Mars" .at}}`:   `error: time zone "Mars"`,
		`{{zone "./UTC" .at}}`:  `error: time zone "./UTC"`,
		`{{dict "a"}}`:          `error: in pairs`,
		`{{number "1000" 1 2}}`: `error: give a value`,
	}
	synctest.Test(t, func(t *testing.T) { // the year 2000 begins
		dot := valueOf(headers.ContentJSON, []byte(data)).(map[string]any)
		dot["local"], dot["never"] = time.Now(), time.Time{}
		dot["digits"] = strings.Repeat("7", 1<<20)
		dot["long"] = large(dot["digits"].(string))
		for text, want := range cases {
			var got strings.Builder
			err := template.Must(template.New("").Funcs(pageFunctions).Funcs(formatFunctions).Parse(text)).Execute(&got, dot)
			if reason, fails := strings.CutPrefix(want, "error: "); fails && (err == nil || !strings.Contains(err.Error(), reason)) || !fails && (err != nil || got.String() != want) {
				t.Errorf("%s: got %q, %v, want %q", text, got.String(), err, want)
			}
		}
	})
}
