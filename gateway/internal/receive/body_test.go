package receive

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/edri-io/edri/gateway/internal/eventdata"
	"github.com/edri-io/edri/gateway/internal/sitedef"
)

func TestFewWrongFieldsAreTold(t *testing.T) {
	t.Parallel()
	var form strings.Builder
	for i := range 1000 {
		fmt.Fprintf(&form, "--x\r\nContent-Disposition: form-data; name=f%d; filename=a\r\n\r\n\r\n", i)
	}
	r := httptest.NewRequest(http.MethodPost, "/", strings.NewReader(form.String()+"--x--\r\n"))
	r.Header.Set("Content-Type", "multipart/form-data; boundary=x")
	if _, wrong, err := Fields((&sitedef.Route{Method: http.MethodPost}), r, nil, nil); err != nil || len(wrong) != eventdata.MaxWrong {
		t.Errorf("got %d wrong fields and %v, want %d", len(wrong), err, eventdata.MaxWrong)
	}
}
