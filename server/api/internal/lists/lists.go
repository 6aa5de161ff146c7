package lists

import (
	"unicode/utf8"

	"github.com/edri-io/edri/event"
)

// Bounds of one list of names.
const (
	DefaultLimit = 1000
	MaxListed    = 10_000
)

// Limit returns the size of a page: limit, or usual if limit is 0. It refuses more than most.
func Limit(what string, limit uint32, usual, most int) (int, error) {
	switch {
	case limit == 0:
		return usual, nil
	case limit > uint32(most):
		return 0, event.Errorf(event.CodeInvalid, "limit %d: at most %d %s at a time", limit, most, what)
	}
	return int(limit), nil
}

// LimitOfNames checks a request for a list of names, and returns how many are to be listed.
func LimitOfNames(what string, request interface {
	GetPrefix() string
	GetAfter() string
	GetLimit() uint32
}) (int, error) {
	limit, err := Limit(what, request.GetLimit(), DefaultLimit, MaxListed)
	if err != nil {
		return 0, err
	}
	if err := CheckPrefix("prefix", request.GetPrefix()); err != nil {
		return 0, err
	}
	return limit, CheckPrefix("after", request.GetAfter())
}

// Visible lists the entries that are not hidden from the caller: in pages, since one
// may hold nothing of it. fetch returns the entries after a name.
func Visible[T any](hides func(name string) bool, after string, limit int, name func(*T) string,
	fetch func(after string, limit int) ([]T, bool, error),
) (list []T, more bool, err error) {
	for {
		page, more, err := fetch(after, limit)
		if err != nil || hides == nil || len(page) == 0 {
			return page, more, err
		}
		after = name(&page[len(page)-1])
		for i := range page {
			if hides(name(&page[i])) {
				continue
			}
			if len(list) == limit {
				return list, true, nil
			}
			list = append(list, page[i])
		}
		if !more {
			return list, false, nil
		}
	}
}

// CheckPrefix checks the prefix of a name; it may be empty.
func CheckPrefix(what, prefix string) error {
	switch {
	case len(prefix) > event.MaxStreamBytes:
		return event.TooLarge(what+" in bytes", int64(len(prefix)), event.MaxStreamBytes)
	case !utf8.ValidString(prefix):
		return event.Errorf(event.CodeInvalid, "%s %q: is not UTF-8", what, prefix)
	}
	return nil
}
