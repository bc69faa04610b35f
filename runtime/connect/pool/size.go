package pool

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/windrow-dev/windrow/runtime/connect"
)

const (
	defaultSize = 10
	maxSize     = 1000
)

// Size returns the maximum number of connections to a target from this server: the
// setting pool_size of the connection, or 10. With 0, there is no limit, and no connection is kept.
func Size(to *connect.Target) (int, error) {
	raw := strings.Trim(string(to.Extra["pool_size"]), `"`) // imported settings are often text
	if raw == "" || raw == "null" {
		return defaultSize, nil
	}
	n, err := strconv.Atoi(raw)
	if err != nil || n < 0 || n > maxSize {
		return 0, &connect.Error{Kind: connect.Denied, Message: fmt.Sprintf("the extra setting pool_size must be a number from 0 to %d", maxSize)}
	}
	return n, nil
}
