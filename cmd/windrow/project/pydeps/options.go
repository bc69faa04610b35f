package pydeps

import (
	"slices"

	"github.com/windrow-dev/windrow/runtime/source/wheel"
)

// Options changes how dependencies are installed.
type Options struct {
	// Override lists requirements that replace the user's versions of their packages.
	Override []string
	// Upgrade ignores earlier installations in the cache.
	Upgrade bool
	// Note receives lines for the user.
	Note func(line string)
	// CacheDir contains installed dependencies. The default is a folder in the user's cache.
	CacheDir string
	// Wheels holds the wheels of this machine. The default is wheel.DefaultStore.
	Wheels wheel.Store
	// WheelIndex is the URL or path of more wheels for the sandbox.
	WheelIndex string
	// Build names the packages that may be built from their source.
	Build []string
}

// mayBuild reports whether the user has allowed to run the code of a package, which has this name or is at this place.
func (o *Options) mayBuild(name string) bool {
	return slices.ContainsFunc(o.Build, func(allowed string) bool { return wheel.NormalName(allowed) == wheel.NormalName(name) })
}
