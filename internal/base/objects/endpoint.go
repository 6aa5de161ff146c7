package objects

import (
	"cmp"
	"fmt"
	"net/url"
)

func endpointOf(place *url.URL, cfg S3Config) string {
	return cmp.Or(place.Query().Get("endpoint"), cfg.Endpoint, "https://s3.amazonaws.com")
}

// Endpoint returns the scheme and host of the server that Open would use, or "" for a folder.
func Endpoint(place string, cfg S3Config) string {
	u, err := url.Parse(place)
	if err != nil || u.Scheme != "s3" {
		return ""
	}
	server, err := url.Parse(endpointOf(u, cfg))
	if err != nil || server.Host == "" {
		return "an invalid URL"
	}
	return server.Scheme + "://" + server.Host
}

// EndpointWarning returns a warning if this process's environment sends commands to another server than
// the nodes use, or else "".
func EndpointWarning(place string) string {
	nodes, commands := Endpoint(place, S3Config{}), Endpoint(place, FromEnvironment())
	if nodes == commands {
		return ""
	}
	return fmt.Sprintf("nodes ignore AWS_ENDPOINT_URL and AWS_ENDPOINT_URL_S3 and use %s, but 'edri restore' and 'edri archive verify' use %s here; add endpoint=URL to the archive's URL",
		nodes, commands)
}
