package event

import (
	"strconv"
	"strings"
	"time"
)

// SubscriptionField is a row of [Subscription.Fields].
type SubscriptionField struct {
	// Name is the field in JSON and in errors, as in ack_wait.
	Name string
	// Value points to the field's value. It is a *string, an *int, a *uint32, a
	// *time.Duration, a *[]time.Duration or an *int64, which counts bytes.
	Value any
	// Min and Max are the limits of a number; 0 is always allowed and means the default. They apply
	// to each element of a list. Durations are in nanoseconds.
	Min, Max int64
	// Doc describes the field in a few words, without its bounds.
	Doc string

	check func() error
}

// Flag returns the field's name as a flag and as a key in a file, as in ack-wait.
func (f *SubscriptionField) Flag() string { return strings.ReplaceAll(f.Name, "_", "-") }

// Help returns Doc and the bounds.
func (f *SubscriptionField) Help() string {
	format := func(n int64) string { return strconv.FormatInt(n, 10) }
	switch f.Value.(type) {
	case *string:
		return f.Doc
	case *int64:
		format = FormatSize
	case *time.Duration, *[]time.Duration:
		format = func(n int64) string { return FormatDays(time.Duration(n)) }
	}
	return f.Doc + " (" + format(f.Min) + " to " + format(f.Max) + ")"
}

func textField(name string, value *string, check func(string) error, doc string) SubscriptionField {
	return SubscriptionField{Name: name, Value: value, Doc: doc, check: func() error { return check(*value) }}
}

func numberField[T ~int | ~int64 | ~uint32](name string, value *T, lo, hi T, doc string) SubscriptionField {
	return SubscriptionField{Name: name, Value: value, Min: int64(lo), Max: int64(hi), Doc: doc, check: func() error {
		if *value == 0 {
			return nil // the default of a field whose default is 0
		}
		return checkRange(name, *value, lo, hi)
	}}
}

// waitsField is a list of at most so many durations, each from 0 to hi.
func waitsField(name string, waits *[]time.Duration, most int, hi time.Duration, doc string) SubscriptionField {
	return SubscriptionField{Name: name, Value: waits, Max: int64(hi), Doc: doc, check: func() error {
		if len(*waits) > most {
			return TooLarge("waits of a "+name, int64(len(*waits)), int64(most))
		}
		for _, wait := range *waits {
			if err := checkRange(name, wait, 0, hi); err != nil {
				return err
			}
		}
		return nil
	}}
}

func checkRange[T ~int | ~int64 | ~uint32](name string, value, lo, hi T) error {
	if value < lo || value > hi {
		return Errorf(CodeInvalid, "%s %v is not within %v and %v", name, value, lo, hi)
	}
	return nil
}
