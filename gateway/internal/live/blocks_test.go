package live

import (
	"html/template"
	"io"
	"maps"
	"strings"
	"testing"
)

func TestBlocksAreRenderedAlone(t *testing.T) {
	t.Parallel()
	page := template.Must(template.New("page").Parse(`{{define "part"}}<b data-live=other></b><i data-live=count>{{block "count" .}}{{len .orders}}{{end}}</i>{{end -}}
		<h1>{{.title}}</h1>{{if .orders}}<p class="x" data-live='status'>{{block "status" .}}<b>{{.status}}</b>{{end}}</p>{{end}}
		{{template "part" .}}{{range .orders}}{{template "row" .}}{{end}}{{define "row"}}{{.}}{{end}}`))
	data := map[string]any{"title": "t", "status": "<new>", "orders": []int{1, 2}}
	for range 2 { // the first execution changes the templates
		blocks, err := FindBlocks(page)
		if err != nil {
			t.Fatal(err)
		}
		got, err := blocks.Render(data)
		want := map[string]string{"status": "<b>&lt;new&gt;</b>", "count": "2"}
		if err != nil || !maps.Equal(got, want) {
			t.Errorf("got %v and %v, want %v", got, err, want)
		}
		if err := page.Execute(io.Discard, data); err != nil {
			t.Fatal(err)
		}
	}
}

func TestBlocksWithoutThePagesDataAreRefused(t *testing.T) {
	t.Parallel()
	for _, text := range []string{
		`<p data-live="status">{{.status}}</p>`,
		`<p data-live="status">{{block "status" .order}}{{.}}{{end}}</p>`,
		`{{with .order}}<p data-live="status">{{block "status" .}}{{.}}{{end}}</p>{{end}}`,
		`{{range .orders}}<p data-live="status">{{block "status" .}}{{.}}{{end}}</p>{{end}}`,
		`{{define "part"}}<p data-live="status">{{block "status" .}}{{end}}</p>{{end}}{{template "part" .order}}`,
	} {
		if _, err := FindBlocks(template.Must(template.New("page").Parse(text))); err == nil || !strings.Contains(err.Error(), `"status"`) {
			t.Errorf("%s: got %v", text, err)
		}
	}
}
