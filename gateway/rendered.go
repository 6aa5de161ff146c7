package gateway

import (
	"bytes"
	"crypto/rand"
	"strconv"
)

// rendered is a page that is ready to send, except for the idempotency keys of its forms.
type rendered struct {
	parts [][]byte // a new key goes between each two
	size  int      // of all parts
	// compressed is the whole page in gzip. Only cached pages without keys have it.
	compressed []byte
}

func newRendered(html []byte) *rendered {
	parts := bytes.Split(html, []byte(keyMark))
	return &rendered{parts: parts, size: len(html) - (len(parts)-1)*len(keyMark)}
}

// precompress prepares a page that many clients will get. Call it before sharing the page.
func (p *rendered) precompress() {
	if len(p.parts) == 1 {
		p.compressed = compress(p.parts[0])
	}
}

// withKeys returns a copy of the page whose forms have new keys, or the page itself if it has no forms.
func (p *rendered) withKeys() []byte {
	if len(p.parts) == 1 {
		return p.parts[0]
	}
	body := append(make([]byte, 0, p.size+len(p.parts)*len(keyMark)), p.parts[0]...)
	for _, part := range p.parts[1:] {
		body = append(append(body, rand.Text()...), part...)
	}
	return body
}

func (x *exchange) sendPage(p *rendered, status int) {
	h, body := x.w.Header(), p.withKeys()
	if p.compressed != nil && takesGzip(x.r) {
		h["Content-Encoding"], body = gzipped, p.compressed
	}
	h["Content-Type"] = typeHTML
	h["Cache-Control"] = privateNoCache
	if x.showsMessage || x.hasLogin() {
		h["Cache-Control"] = noStore // else the back button shows the message again, or the page after a logout
	}
	h["Content-Length"] = []string{strconv.Itoa(len(body))}
	writeStatus(x.w, status)
	_, _ = x.w.Write(body) // fails only if the client has left
}
