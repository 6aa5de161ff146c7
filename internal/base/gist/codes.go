package gist

import (
	"slices"
	"strings"
	"unicode"
)

// A number is an id or an amount, unless the words around it say that it is the code of an error.
var (
	// codeLabels are the ends of words before any short code: "statusCode: 503", "errno=111", "SQLSTATE 40P01".
	codeLabels = strings.Fields("code status errno sqlstate signal http exit exited")
	// statusLabels are the ends of words before an HTTP status.
	statusLabels = strings.Fields("error exception returned responded response answered replied said says failed")
	// services may stand before a colon and an HTTP status.
	services = strings.Fields("service server api gateway upstream provider bank")
	// valueLabels end like a label, but introduce a value of the business.
	valueLabels = strings.Fields("zipcode postcode postalcode areacode countrycode sortcode barcode productcode itemcode ordercode customercode " +
		"couponcode promocode discountcode vouchercode trackingcode bookingcode confirmationcode verificationcode authcode decode encode " +
		"keyerror lookuperror founderror foundexception")
	// afterQuantities are words that follow no code.
	afterQuantities = strings.Fields("eur usd gbp chf jpy € $ £ cents ms seconds bytes rows items is exceeds")
	// fillers may stand between a label and its code.
	fillers = strings.Fields("with a of was is")
)

// maxCodeBytes is the length of the longest code. Longer words are ids.
const maxCodeBytes = 6

// codes returns the error codes in a message.
func codes(message string) (found []string) {
	var label, qualifier string // the last two tokens
	list := tokens(message)
	for i, token := range list {
		code, next := bare(token), ""
		if i+1 < len(list) && code == token {
			next = bare(list[i+1])
		}
		if isCode(qualifier, label, code, next) && !slices.Contains(found, code) {
			found = append(found, code)
		}
		if code != "" && !slices.Contains(fillers, code) {
			qualifier, label = label, token
		}
	}
	return found
}

// tokens splits a message at spaces, quotes and brackets. A colon stays with the token before it.
func tokens(message string) (list []string) {
	separates := func(r rune) bool { return unicode.IsSpace(r) || strings.ContainsRune(`"'\=()[]{}<>;`, r) }
	for token := range strings.FieldsFuncSeq(strings.ToLower(message), separates) {
		if label, rest, ok := strings.Cut(token, ":"); ok && endsWithAny(label, codeLabels) {
			list = append(list, label, rest)
		} else {
			list = append(list, token)
		}
	}
	return list
}

func bare(token string) string { return strings.Trim(token, ".,:-") }

func isCode(qualifier, label, code, next string) bool {
	if len(code) > maxCodeBytes || !strings.ContainsAny(code, digits) || strings.ContainsAny(code, ".,:-/@$") {
		return strings.HasPrefix(code, "ora-") // Oracle's
	}
	word := bare(label)
	switch {
	case slices.Contains(afterQuantities, next), endsWithAny(strings.ReplaceAll(qualifier+word, "_", ""), valueLabels):
		return false
	case endsWithAny(word, codeLabels), label == "error":
		return true
	case !isStatus(code):
		return false
	}
	ofService := label != word && slices.Contains(services, word) || strings.Contains(label, "/") || word == "got" && next == "from"
	return label == "" || ofService || endsWithAny(word, statusLabels) || next == "error" || next == "response"
}

func endsWithAny(word string, ends []string) bool {
	return slices.ContainsFunc(ends, func(end string) bool { return strings.HasSuffix(word, end) })
}

const digits = "0123456789"

// isStatus reports whether a token could be the HTTP status of an error.
func isStatus(token string) bool {
	return len(token) == 3 && strings.Trim(token, digits) == "" && ("400" <= token && token <= "431" || "500" <= token && token <= "530")
}

// Variant differs for messages with other words, or with other numbers that could be an HTTP status.
func Variant(message string) string {
	list := words(message)
	for _, token := range tokens(message) {
		if isStatus(bare(token)) {
			list = append(list, token)
		}
	}
	return strings.Join(list, " ")
}
