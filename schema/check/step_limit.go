package check

import "github.com/edri-io/edri/event"

// maxSteps is how many steps the library may take to check data, besides one for each byte of
// the data. A schema that refers to itself twice needs 2^n steps for n levels of data. A step
// is about a microsecond.
const maxSteps = 100_000

// counter ends a check that takes too many steps, by a panic of the type tooManySteps.
type counter struct{ left, all int }

type tooManySteps struct{}

func (c *counter) start(bytes int) {
	c.all = maxSteps + bytes
	c.left = c.all
}

func (c *counter) add(steps int) {
	c.left -= steps
	if c.left < 0 {
		panic(tooManySteps{})
	}
}

func (c *counter) err() error {
	return event.TooLarge("steps to check the data by its schema", int64(c.all)+1, int64(c.all))
}
