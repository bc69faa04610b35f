//go:build !linux || !amd64

package sandbox

import "errors"

// canGuard is false, because the patch for guard pages is only for amd64. The code keeps its bounds checks.
func canGuard([]string) bool { return false }

func (*region) guard() error            { return errors.ErrUnsupported }
func (*region) expose(int64)            {}
func (*region) releaseFiles(_, _ int64) {}
