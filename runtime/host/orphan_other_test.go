//go:build !linux

package host

func doomedParent(string) int { return 1 }

func escapedChild(string, []string) int { return 1 }
