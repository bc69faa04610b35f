package airflow

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/cmd/windrow/project/pydeps"
	"github.com/windrow-dev/windrow/runtime/source/wheel"
)

// pandasOfImage returns the major version of pandas in the image of a release of Airflow. If the release is unknown,
// or has only a major version, it returns the most common one.
func pandasOfImage(release string) string {
	latest := release + ".9999" // "3.3" stands for its last patch release
	switch {
	case !strings.Contains(release, "."):
		return "2"
	case wheel.CompareVersions(latest, "2.7") < 0:
		return "1"
	case wheel.CompareVersions(latest, "3.3.1") < 0: // the first release that supports pandas 3
		return "2"
	}
	return "3"
}

// pinImage limits pandas to its major version in the image of a release of Airflow, because another one gives other results
// without an error. It names the other packages that the code takes from the image. release is "" if it is unknown.
func (c *dagCode) pinImage(req *pydeps.Requirements, release string, override []string, note func(string)) {
	major := pandasOfImage(release)
	isChosen := map[string]bool{} // by the user, so that the version in the image does not matter
	for _, line := range override {
		isChosen[pydeps.SourceName(pydeps.NameOf(line))] = true
	}
	for _, line := range slices.Concat(req.Lines, req.Limits) {
		if name := pydeps.SourceName(pydeps.NameOf(line)); pydeps.IsPinned(line) || name == "pandas" && requiresAtLeast(line, pydeps.NextMajor(major)) {
			isChosen[name] = true
		}
	}
	airflow := "Airflow " + cmp.Or(release, "2.7 to 3.2")
	used := c.fromImage()
	if !isChosen["pandas"] {
		limit := "pandas<" + pydeps.NextMajor(major)
		req.Limits = append(req.Limits, limit)
		if slices.ContainsFunc(req.Lines, func(line string) bool { return pydeps.NameOf(line) == "pandas" }) {
			note(fmt.Sprintf("using %s, as in the image of %s. If you run another version, pin it in your requirements", limit, airflow))
			used = append(used, "numpy")
		}
	}
	used = slices.DeleteFunc(used, func(name string) bool { return name == "pandas" || isChosen[name] })
	slices.Sort(used)
	if len(used) > 0 {
		note("tasks run on Python 3.14 with the newest versions of these packages, not with those in Airflow's image: " +
			strings.Join(slices.Compact(used), ", ") + ". To keep a version, pin it in your requirements")
	}
}

// lowerLimit matches the version below which a requirement accepts none.
var lowerLimit = regexp.MustCompile(`(?:>=?|~=) *(\d[\d.]*)`)

func requiresAtLeast(line, version string) bool {
	m := lowerLimit.FindStringSubmatch(line)
	return m != nil && wheel.CompareVersions(m[1], version) >= 0
}
