package gateway_test

import "testing"

const (
	allowOrigin      = "Access-Control-Allow-Origin"
	allowCredentials = "Access-Control-Allow-Credentials"
)

func from(origin string, more ...string) []string {
	return append([]string{"Origin", origin, "Sec-Fetch-Site", "cross-site"}, more...)
}

func otherOrigins(t *testing.T, s *shop) {
	const app, other, method = "https://app.example", "https://app.example.test", "Access-Control-Request-Method"
	a := s.do(t, "OPTIONS", "/mine", "", from(app, method, "POST", "Access-Control-Request-Headers", "idempotency-key")...)
	a.want(t, 204) // without the guard
	a.wantHeader(t, "Access-Control-Allow-Headers", "idempotency-key")
	s.do(t, "POST", "/mine", "", from(app)...).want(t, 303) // with it

	a = s.do(t, "POST", "/quote", "", from(app)...)
	a.want(t, 200)
	a.wantHeader(t, allowCredentials, "true")
	a.wantHeader(t, "Access-Control-Expose-Headers", "X-Shop")
	for _, path := range []string{"/", "/public/logo.txt", "/nothing", "/a%00"} {
		a = s.do(t, "GET", path, "", from(app)...)
		a.wantHeader(t, allowOrigin, app)
		a.wantHeader(t, "Vary", "Origin")
	}

	// "*" lets others read without cookies, and never write.
	a = s.do(t, "GET", "/", "", from(other)...)
	a.wantHeader(t, allowOrigin, "*")
	a.wantHeader(t, allowCredentials, "")
	s.do(t, "OPTIONS", "/", "", from(other, method, "GET")...).want(t, 204)
	s.do(t, "OPTIONS", "/quote", "", from(other, method, "POST")...).want(t, 403)
	s.do(t, "POST", "/quote", "", from(other)...).want(t, 403, "cors")

	for _, site := range []string{"docs: true", "docs: true\ncors: [" + app + "]"} {
		closed := s.beside(t, site)
		closed.do(t, "GET", "/_edri/", "", from(other)...).wantHeader(t, allowOrigin, "")
		closed.do(t, "OPTIONS", "/_edri/", "", from(other, method, "GET")...).want(t, 403)
	}
}

func webSockets(t *testing.T, s *shop) {
	upgrade := []string{"Connection", "Upgrade", "Upgrade", "WebSocket", "Sec-WebSocket-Version", "13"}
	for _, path := range []string{"/news", "/me", "/assets/app.css"} {
		s.do(t, "GET", path, "").want(t, 303) // the guard
		s.do(t, "GET", path, "", upgrade...).want(t, 400, "takes no WebSocket")
		s.do(t, "GET", path, "", append(upgrade, "Origin", "https://other.example", "Cookie", "session=ann")...).want(t, 403)
	}
}
