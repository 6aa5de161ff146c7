package nilerror

import (
	"errors"
	"fmt"
)

// Check returns nil if err and the errors that it wraps can be read. Otherwise it names the type and the remedy.
func Check(err error) (broken error) {
	defer func() {
		if p := recover(); p != nil {
			broken = fmt.Errorf("the returned error of type %T panics (%v): to report success, return nil and not a nil pointer", err, p)
		}
	}()
	for ; err != nil; err = errors.Unwrap(err) {
		_ = err.Error()
	}
	return nil
}
