package pydeps

import "github.com/windrow-dev/windrow/runtime/source/wheel"

// outdatedRange describes versions of a package that can be installed, but do not work in the sandbox.
type outdatedRange struct {
	first, fixed string // the oldest version that fails, and the next one that works
	advised      string // a specifier for the nearest versions that work
	// refused stops the push. Otherwise the package fails with an error, and only in the code that uses it.
	refused bool
}

// outdated lists the ranges by package. The SDK does not support these versions of Celery and Django. The others fail
// on any Python 3.14, although their metadata accepts it.
var outdated = map[string]outdatedRange{
	"celery":            {first: "0", fixed: "5.3", advised: "~=5.3", refused: true},
	"django":            {first: "0", fixed: "4.2", advised: "~=4.2", refused: true},
	"httpcore":          {first: "0.17.3", fixed: "1.0.8", advised: "~=1.0.8"},               // assigns to a typing.Union
	"kafka-python":      {first: "2", fixed: "2.0.3", advised: "~=2.0.3"},                    // contains an old six
	"pydantic":          {first: "1", fixed: "1.10.25", advised: "~=1.10.25", refused: true}, // models silently lose their fields
	"six":               {first: "1", fixed: "1.16", advised: "~=1.16"},                      // six.moves cannot be imported
	"sqlalchemy":        {first: "2", fixed: "2.0.41", advised: "~=2.0.41"},                  // fails at Mapped[str | None], or earlier
	"sqlmodel":          {first: "0", fixed: "0.0.27", advised: "~=0.0.27"},                  // finds no annotations
	"typing-extensions": {first: "4.4", fixed: "4.12", advised: "~=4.12"},                    // cannot create a TypeVar
	"urllib3":           {first: "1", fixed: "1.26.5", advised: "~=1.26.5"},                  // contains an old six
	"werkzeug":          {first: "1", fixed: "2.3.5", advised: "~=2.3.5"},                    // its router needs ast.Str
}

// isOutdated reports whether the version is in one of these ranges.
func (d *distribution) isOutdated() bool {
	r, ok := outdated[d.name]
	return ok && wheel.CompareVersions(d.version, r.first) >= 0 && wheel.CompareVersions(d.version, r.fixed) < 0
}

// adviseOutdated proposes a newer version for each chosen one that is outdated.
func (r *resolver) adviseOutdated() {
	for _, d := range r.sorted() {
		if known := outdated[d.name]; d.isOutdated() {
			r.alternatives[d.pin()] = &alternatives{advised: change{d, known.fixed, known.advised}}
		}
	}
}
