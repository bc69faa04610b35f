package project

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// overridden returns the requirements with the versions of the setting override, and notes each change.
func (r *requirements) overridden(override []string, note func(string)) (requirements, error) {
	if len(override) == 0 {
		return *r, nil
	}
	req := r.withoutHashes()
	req.lock = min(req.lock, lockedVersions) // the other versions can need further packages
	for _, line := range override {
		wanted := versionedLine.FindStringSubmatch(line)
		if wanted == nil || wanted[3]+wanted[4] != "" || strings.Contains(line, "[") || !plainLine.MatchString(line) {
			return req, fmt.Errorf(`pyproject.toml: tool.windrow.override: %q is not a package with versions: write it like "pandas>=3"`, line)
		}
		req.rewrite(nameOf(line), func(m []string) string {
			if m[2] != "" && m[2] != wanted[2] {
				note(fmt.Sprintf("using %s instead of %s, because of override in [tool.windrow]", line, m[1]+m[2]))
			}
			return m[1] + wanted[2] + m[3]
		})
		req.limits = append(req.limits, line) // it can be the dependency of another package
	}
	if strings.Contains(strings.Join(r.lines, " "), "--hash") {
		note("the hashes in " + r.from + " are not checked, because of override in [tool.windrow]")
	}
	return req, nil
}

// overrideAdvice returns one line for all of installed.Impossible.
func overrideAdvice(impossible map[string][]string) string {
	pins := slices.Concat(slices.Collect(maps.Values(impossible))...)
	slices.Sort(pins)
	return fmt.Sprintf(`these versions have no wheel for the sandbox, so tasks that use them fail: %s. To use others, whose results can differ, `+
		`set override = ["%s"] in [tool.windrow] of pyproject.toml, and first run your own tests with these versions on Python 3.14`,
		strings.Join(slices.Sorted(maps.Keys(impossible)), ", "), strings.Join(slices.Compact(pins), `", "`))
}

// findConflicts tries the advised versions of all packages that cannot work, to find out which other pins must change with them.
// An installer reports only one conflict at a time.
func (r *resolver) findConflicts(ctx context.Context) error {
	req := r.req.withoutHashes()
	req.lock = min(req.lock, lockedVersions) // as with the setting override
	var stuck []*alternatives
	var others []*distribution
	for _, d := range r.sorted() {
		if a := r.alternatives[d.pin()]; r.found[d.pin()] == nil && a.advised.version != "" {
			req.require(d.name, a.advised.specifier)
			req.limits = append(req.limits, d.name+a.advised.specifier)
			stuck = append(stuck, a)
		} else if !strings.HasPrefix(d.name, "apache-airflow") { // users cannot choose their versions
			others = append(others, d)
		}
	}
	for hasChanged := len(stuck) > 0; hasChanged; {
		_, err := r.resolve(ctx, req, r.decided) // after any other error, the advice is only less complete
		named := namedIn(unsatisfied(err))
		hasChanged = false
		for _, a := range stuck {
			d := a.advised.old
			for _, other := range others {
				areNamed := slices.Contains(named, d.name) && slices.Contains(named, other.name)
				areRelated := areNamed && (slices.Contains(other.needs(), d.name) || slices.Contains(d.needs(), other.name))
				if areRelated && !slices.Contains(a.conflicts, other) {
					a.conflicts = append(a.conflicts, other)
					req.require(other.name, "")
					hasChanged = true
				}
			}
		}
	}
	return ctx.Err()
}

// overrides returns the lines for the setting override that select the advised version.
func (a *alternatives) overrides() []string {
	direction := "<"
	if a.advised.isUpgrade() {
		direction = ">"
	}
	lines := []string{a.advised.old.name + a.advised.specifier}
	for _, other := range a.conflicts {
		lines = append(lines, other.name+direction+other.version)
	}
	return lines
}

// replacedNeeds returns the new pins of a package's dependencies. The user's old ones can conflict with another version of it.
func (r *resolver) replacedNeeds(d *distribution) (pins []string) {
	for _, name := range d.needs() {
		if old, now := r.wanted[name], r.chosen[name]; old != nil && now != nil && old.version != now.version {
			pins = append(pins, now.pin())
		}
	}
	return pins
}

// noteProviderPins names the versions of providers that the user has asked for, and does not get.
func noteProviderPins(req requirements, note func(string)) {
	pins := slices.DeleteFunc(req.withoutHashes().lines, func(line string) bool {
		return !strings.HasPrefix(nameOf(line), providerPrefix) || !strings.ContainsAny(line, "=<") || slices.Contains(requirementLines(testedProviders), line)
	})
	if len(pins) > 0 {
		note("using current providers instead of " + strings.Join(pins, ", "))
	}
}
