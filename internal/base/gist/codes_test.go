package gist

import (
	"strings"
	"testing"
)

func TestCodesTellCausesApart(t *testing.T) {
	for _, text := range []string{
		"Request failed with status code N", "HTTP N", "HTTP/1.1 N", "HTTP Error N: no", "status=N id=7", "statusCode: N", "error_code=N",
		`{"status":N,"id":"ch_1"}`, `{'code': 'EN'}`, "RuntimeError: N", "N", "POST https://bank/pay/7: N", "the bank answered N for order 7",
		"charge failed (N)", "failed with N.", "<Response [N]>", "a N error", "[Errno N]", "exit status N", "(SQLSTATE 23N)", "Error 1N (HY000)",
		"payment service: N", "bank: N", "got N from the bank", "ORA-00N: no",
	} {
		if got := Of(strings.Replace(text, "N", "503", 1)); got == Of(strings.Replace(text, "N", "402", 1)) {
			t.Errorf("%q: 503 and 402 are both %q", text, got)
		}
	}
	if got := Of(`{"error":"declined","id":"ch_1"}`); got == Of(`{"error":"unavailable","id":"ch_1"}`) {
		t.Errorf("two errors in JSON are both %q", got)
	}
}

func TestIDsAndAmountsDoNotTellCausesApart(t *testing.T) {
	for _, text := range []string{
		"order N failed with status 500", "no such order: N", "cannot charge N EUR", "insufficient funds: N", "failed: N.50 is too much", "KeyError: N",
		"OrderNotFoundError: N", "zip code 10N", "coupon code ABN", "GET /orders/N: 500", "dial 10.0.0.1:N: refused", "http://bank:N is down", "o-N", "aN@example.org",
		`{"status":500,"amount":N,"id":"ch_N"}`, "failed after N ms", "expected 7, got N", "code Nab7f-12", "the bank returned N EUR", "ValueError: N is too much", "no (app.py:N)",
	} {
		text = strings.Replace(text, "Not", "not", 1)
		if a, b := Of(strings.ReplaceAll(text, "N", "503")), Of(strings.ReplaceAll(text, "N", "402")); a != b {
			t.Errorf("%q has the gists %q and %q", text, a, b)
		}
	}
}
