package gateway_test

import (
	"encoding/json"
	"net/http/httptest"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/edri-io/edri/gateway"
)

func description(t *testing.T, s *shop) {
	s.do(t, "GET", "/_edri/openapi.json", "").want(t, 303) // the guard
	ann := []string{"Cookie", "session=ann"}
	page := s.do(t, "GET", "/_edri/", "", ann...)
	if page.want(t, 200, "openapi.json"); strings.Contains(page.text, "://") {
		t.Error("the page needs something from another server")
	}
	var got struct {
		OpenAPI string
		Paths   map[string]map[string]struct {
			Parameters  []struct{ Name, In string }
			RequestBody struct {
				Content map[string]struct {
					Schema struct {
						Required   []string
						Properties map[string]any
					}
				}
			}
		}
	}
	if err := json.Unmarshal([]byte(s.do(t, "GET", "/_edri/openapi.json", "", ann...).text), &got); err != nil {
		t.Fatal(err)
	}
	place, seen := got.Paths["/orders"]["post"], got.Paths["/orders/{id}/seen"]["post"]
	if data := place.RequestBody.Content["application/json"].Schema; got.OpenAPI != "3.1.0" || len(data.Required) != 2 || data.Properties["items"] == nil {
		t.Errorf("POST /orders takes %+v", data)
	}
	if len(seen.Parameters) != 1 || seen.Parameters[0].Name != "id" || seen.Parameters[0].In != "path" {
		t.Errorf("POST /orders/{id}/seen has %+v", seen.Parameters)
	}
}

// The description has the forms that linters such as Redocly's insist on.
func TestTheDescriptionIsValidOpenAPI(t *testing.T) {
	t.Parallel()
	h, err := gateway.Open(nil, folderOf(t, "described.txtar"), gateway.Options{})
	if err != nil {
		t.Fatal(err)
	}
	w := httptest.NewRecorder()
	h.ServeHTTP(w, httptest.NewRequest("GET", "/_edri/openapi.json", nil))
	var document map[string]any
	if err := json.Unmarshal(w.Body.Bytes(), &document); err != nil {
		t.Fatal(err)
	}
	at := func(pointer string) (v any) {
		v = document
		for _, name := range strings.Split(pointer, "/")[1:] {
			if list, ok := v.([]any); ok {
				i, _ := strconv.Atoi(name)
				v = list[i]
			} else {
				object, _ := v.(map[string]any)
				v = object[strings.ReplaceAll(name, "~1", "/")]
			}
		}
		return v
	}
	for _, found := range regexp.MustCompile(`"\$ref":"([^"]*)"`).FindAllStringSubmatch(w.Body.String(), -1) {
		if at(found[1]) == nil {
			t.Errorf("%s leads nowhere", found[1])
		}
	}
	if found := regexp.MustCompile(`"(schema|items|anything|nothing)":(true|false)|"(\$id|\$defs|\$schema|discriminator)"`).FindString(w.Body.String()); found != "" {
		t.Errorf("the description has %s", found)
	}
	const order = "#/paths/~1orders~1{id}"
	for pointer, want := range map[string]string{
		"#/servers":                          `[{"url":"/"}]`,
		order + "/get/security":              `[]`,
		order + "/get/summary":               `"a page"`,
		order + "/get/parameters/1":          `{"in":"query","name":"count","required":true,"schema":{"type":"integer"}}`,
		order + "/get/parameters/2/required": `false`,
		order + "/post/parameters/0/name":    `"id"`, // site.yaml has another name for the same path
		order + "/post/requestBody/required": `true`,
		order + "/post/requestBody/content/application~1json/schema/allOf/0/required": `["item"]`,
		"#/paths/~1notes/post/requestBody/required":                                   `false`,
	} {
		if got, _ := json.Marshal(at(pointer)); string(got) != want {
			t.Errorf("%s is %s, want %s", pointer, got, want)
		}
	}
}
