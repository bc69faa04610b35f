//go:build !unix

package peakmem

import "time"

func processorTime() time.Duration { return 0 }
