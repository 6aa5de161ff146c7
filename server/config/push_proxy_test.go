package config

import (
	"strings"
	"testing"
)

func TestTheSettingsOfThePushProxy(t *testing.T) {
	t.Parallel()
	const proxy = "http://proxy.test:3128"
	p := PushProxy{URL: proxy, Except: "Shop.test, .corp.test,10.0.0.0/8,::1"}
	if got := p.check(); got != nil {
		t.Fatal(got)
	}
	for host, direct := range map[string]bool{
		"shop.test:81": true, "a.SHOP.test.": true, "corp.test": true, "10.1.2.3": true, "[::1]": true,
		"myshop.test": false, "shop.test.other.test": false, "192.0.2.1": false,
	} {
		if got := p.ForReceiver("https://"+host, "") == nil; got != direct {
			t.Errorf("%s is direct: got %v", host, got)
		}
	}
	for _, p := range []PushProxy{
		{URL: "proxy.test:3128"}, {URL: "http://ann:t0p@proxy.test"}, {URL: proxy + "/proxy.pac"}, {Secret: "a"},
		{URL: proxy, Secret: "ann:t0p"}, {URL: proxy, Except: "*.test"}, {URL: proxy, Except: "shop.test:81"},
	} {
		if got := p.check(); got == nil || strings.Contains(got.err.Error(), "t0p") {
			t.Errorf("%+v: got %v", p, got)
		}
	}
}
