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
)

// methodField is the field in which a form names its method, since browsers send only GET and POST.
const methodField = "Edri-Method"

// formMethods are the methods that a form may name. GET is not among them: it skips the check of origins.
var formMethods = []string{http.MethodPut, http.MethodPatch, http.MethodDelete}

// methodInput is the function method of pages.
func methodInput(method string) (template.HTML, error) {
	if method = strings.ToUpper(method); !slices.Contains(formMethods, method) {
		return "", fmt.Errorf("%q must be one of %s", method, strings.Join(formMethods, ", "))
	}
	return template.HTML(`<input type="hidden" name="` + methodField + `" value="` + method + `">`), nil
}

// asMeant returns a form's request with the method that the form names. It reads ahead in the body only if
// the path has a route with such a method, and then at most maxBody bytes.
func (s *served) asMeant(r *http.Request) *http.Request {
	if r.Method != http.MethodPost || !s.site.hasFormMethods || !isForm(r) {
		return r
	}
	meant := *r
	if !slices.ContainsFunc(formMethods, func(method string) bool {
		meant.Method = method
		_, pattern := s.mux.Handler(&meant)
		return pattern != anyPattern
	}) {
		return r
	}
	var ahead bytes.Buffer
	meant.Method = strings.ToUpper(findMethod(r.Header.Get("Content-Type"), io.TeeReader(io.LimitReader(r.Body, maxBody), &ahead)))
	if !slices.Contains(formMethods, meant.Method) {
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
	if media == contentForm {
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
func (x *exchange) takeMethod(rt *route) error {
	f, named := x.fields[methodField]
	if !named || f.stray {
		return nil
	}
	method := x.fields.text(methodField)
	delete(x.fields, methodField)
	if strings.EqualFold(method, rt.method) {
		return nil
	}
	return refusal{http.StatusBadRequest, methodField + " must be a field of a form, come before its files, and name a PUT, PATCH or DELETE route of this path"}
}
