package gateway

import (
	"bytes"
	"fmt"
	"html/template"
	"io"
	"mime"
	"mime/multipart"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/edri-io/edri/gateway/internal/headers"
	"github.com/edri-io/edri/gateway/internal/limits"
	"github.com/edri-io/edri/gateway/internal/problems"
	"github.com/edri-io/edri/gateway/internal/sitedef"
)

// methodField is the field in which a form names its method, since browsers send only GET and POST.
const methodField = "Edri-Method"

// methodInput is the function method of pages.
func methodInput(method string) (template.HTML, error) {
	if method = strings.ToUpper(method); !slices.Contains(sitedef.FormMethods, method) {
		return "", fmt.Errorf("%q must be one of %s", method, strings.Join(sitedef.FormMethods, ", "))
	}
	return template.HTML(`<input type="hidden" name="` + methodField + `" value="` + method + `">`), nil
}

// asMeant returns a form's request with the method that the form names. It reads ahead in the body only if
// the path has a route with such a method, and then at most limits.MaxBody bytes.
func (s *servedSite) asMeant(r *http.Request) *http.Request {
	if r.Method != http.MethodPost || !s.site.HasFormMethods || !headers.IsForm(r) {
		return r
	}
	meant := *r
	if !slices.ContainsFunc(sitedef.FormMethods, func(method string) bool {
		meant.Method = method
		_, pattern := s.mux.Handler(&meant)
		return pattern != anyPattern
	}) {
		return r
	}
	var ahead bytes.Buffer
	meant.Method = strings.ToUpper(findMethod(r.Header.Get("Content-Type"), io.TeeReader(io.LimitReader(r.Body, limits.MaxBody), &ahead)))
	if !slices.Contains(sitedef.FormMethods, meant.Method) {
		meant.Method = http.MethodPost
	}
	meant.Body = struct {
		io.Reader
		io.Closer
	}{io.MultiReader(&ahead, r.Body), r.Body}
	return &meant
}

// findMethod returns the value of methodField, if it comes before the form's first file. The route
// reads the body again, and reports its errors.
func findMethod(contentType string, body io.Reader) string {
	media, parameters, _ := mime.ParseMediaType(contentType)
	if media == headers.ContentForm {
		text, _ := io.ReadAll(body)
		values, _ := url.ParseQuery(string(text))
		return values.Get(methodField)
	}
	for parts := multipart.NewReader(body, parameters["boundary"]); ; {
		part, err := parts.NextPart()
		if err != nil || part.FileName() != "" {
			return ""
		}
		if part.FormName() == methodField {
			text, _ := io.ReadAll(part)
			return string(text)
		}
	}
}

// takeMethod takes methodField from the request. A form that has reached another method's route must not
// take effect there: it would create what it was meant to delete.
func (x *exchange) takeMethod(rt *sitedef.Route) error {
	f, named := x.fields[methodField]
	if !named || f.Stray {
		return nil
	}
	method := x.fields.Text(methodField)
	delete(x.fields, methodField)
	if strings.EqualFold(method, rt.Method) {
		return nil
	}
	return problems.Refusal{Status: http.StatusBadRequest, Detail: methodField + " must be a field of a form, come before its files, and name a PUT, PATCH or DELETE route of this path"}
}
