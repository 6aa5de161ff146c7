package router

import (
	"fmt"

	"github.com/edri-io/edri/store"
)

// rowVersion is the first byte of each row whose layout may change in the future.
const rowVersion = 1

var errRow = fmt.Errorf("%w: row of the router", store.ErrCorrupt)
