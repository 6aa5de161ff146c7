package virtual

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestAFrozenClockLosesTheTimeUntilItResumes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var c Clock
		began := c.Now()
		resume := c.Freeze()
		<-time.After(time.Minute)
		frozen := c.Now().Sub(began)
		resume()
		<-time.After(time.Second)
		if resumed := c.Now().Sub(began); frozen != 0 || resumed != time.Second {
			t.Errorf("the clock shows %v while frozen, and %v a second later", frozen, resumed)
		}
	})
}
