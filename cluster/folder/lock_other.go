//go:build !unix

package folder

import "os"

// tryLock always succeeds. Windows is supported only for development.
func tryLock(*os.File) (bool, error) { return true, nil }

func unlock(*os.File) error { return nil }

func identifyLock(*os.File) string { return "" }
