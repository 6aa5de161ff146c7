package filter

import (
	"regexp"
	"sync"
)

// DateForm describes how a text writes a date. The zero DateForm stands for a text that is no date.
type DateForm struct {
	order     byte // the first field: 'y' for the year, 'm' or 'd' with a month's name, and 'n' for a day or month in digits
	separator byte // after the first field
	hasClock  bool
}

var datePattern = sync.OnceValue(func() *regexp.Regexp {
	const month = `(?:jan(?:uary)?|feb(?:ruary)?|mar(?:ch)?|apr(?:il)?|may|june?|july?|aug(?:ust)?|sep(?:t|tember)?|oct(?:ober)?|(?:nov|dec)(?:ember)?)\.?`
	return regexp.MustCompile(`(?i)^(?:(?:mon|tue|wed|thu|fri|sat|sun)[a-z]*,? +)?(?:` +
		`\d{4}([/-])\d\d?[/-]\d\d?|` +
		month + `([ -]) ?(?:\d\d?(?:st|nd|rd|th)?,?[ -](?:[\d:]{8} (?:\w+ )?)?)?\d{4}|` +
		`\d\d?([ /-])` + month + `,?[ /-]\d\d(?:\d\d)?|` +
		`\d\d?([./-])\d\d?[./-](?:19|20)\d\d` +
		`)((?:[ ,T:]+|,? at )\d\d?:\d\d.*)?$`)
})

// DateFormOf recognizes dates such as 2026-03-01, 2026/03/01 10:00, Mar 1 2026, 1 March 2026 and 03/01/2026.
func DateFormOf(text string) DateForm {
	const maxLength = 48
	if len(text) > maxLength {
		return DateForm{}
	}
	const orders = "ymdn" // by the groups of the pattern
	groups := datePattern().FindStringSubmatch(text)
	for i := range orders {
		if groups != nil && groups[1+i] != "" {
			return DateForm{orders[i], groups[1+i][0], groups[1+len(orders)] != ""}
		}
	}
	return DateForm{}
}

// IsDate is false for the zero DateForm.
func (f DateForm) IsDate() bool { return f.order != 0 }

// SortsWrongly reports whether the alphabetical order of such dates differs from their order in time.
func (f DateForm) SortsWrongly() bool { return f.IsDate() && f.order != 'y' }
