package sitedef

import (
	"net/http"
	"slices"
)

// addFrameRoutes gives each tunnel a POST at its path, for the input of clients without WebSocket. A POST of
// the site itself wins, as when one path takes a file and gives it back.
func (l *loader) addFrameRoutes() {
	for _, rt := range slices.Clone(l.site.Routes) {
		if rt.Tunnel == nil || rt.Method != http.MethodGet {
			continue
		}
		post := &Route{line: rt.line, Method: http.MethodPost, Path: rt.Path, Wildcards: rt.Wildcards, Open: rt.Open, Allow: rt.Allow, FramesOf: rt}
		if !slices.ContainsFunc(l.site.Routes, post.overlaps) {
			l.site.Routes = append(l.site.Routes, post)
		}
	}
}

// overlaps reports whether a mux would refuse one of two routes for the other.
func (rt *Route) overlaps(other *Route) bool {
	mux := http.NewServeMux()
	return AddPattern(mux, other.Pattern(), http.NotFoundHandler()) == nil && AddPattern(mux, rt.Pattern(), http.NotFoundHandler()) != nil
}
