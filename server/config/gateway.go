package config

import "github.com/edri-io/edri/internal/base/remote"

func (g *Gateway) check() *problem {
	if g.Site == "" {
		return nil
	}
	if err := checkListenAddress(g.Listen); err != nil {
		return &problem{"gateway-listen", err}
	}
	if _, err := remote.ParseProxies(g.TrustedProxies); err != nil {
		return &problem{"gateway-trusted-proxies", err}
	}
	switch {
	case (g.Cert == "") != (g.Key == ""):
		return wrong("gateway-cert", "and gateway-key must be set together")
	case g.Cert == "" && !g.Insecure && !IsLoopback(g.Listen):
		return wrong("gateway-listen", "%s is not on the loopback interface: without TLS anyone on the way can read and change pages; give gateway-cert and gateway-key, or gateway-insecure", g.Listen)
	}
	return nil
}
