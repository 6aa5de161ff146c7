package cron

import (
	"fmt"

	"github.com/edri-io/edri/store"
)

// rowVersion begins the rows that may get another layout one day.
const rowVersion = 1

var errRow = fmt.Errorf("%w: row of the scheduler", store.ErrCorrupt)
