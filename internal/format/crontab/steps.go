package crontab

import (
	"fmt"
	"strconv"
	"strings"
)

// valuesOfFields has the number of values in each field of an expression with seconds.
var valuesOfFields = []int{60, 60, 24, 31, 12, 7}

// CheckSteps returns an error for the first step that exceeds its field. Such a step repeats with the field, so */90
// in the minutes fires every hour. Other faults of the expression are left to Parse.
func CheckSteps(text string) error {
	fields := strings.Fields(text)
	if len(fields) < fewestFields || len(fields) > len(valuesOfFields) {
		return nil
	}
	for i, values := range valuesOfFields[len(valuesOfFields)-len(fields):] {
		for item := range strings.SplitSeq(fields[i], ",") {
			_, written, _ := strings.Cut(item, "/")
			if step, err := strconv.Atoi(written); err == nil && step > values {
				return fmt.Errorf("the step %d exceeds the %d values of its field", step, values)
			}
		}
	}
	return nil
}
