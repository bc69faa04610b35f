package pydeps

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// overridden returns the requirements with the versions of the setting override, and notes each change.
func (r *Requirements) overridden(override []string, note func(string)) (Requirements, error) {
	if len(override) == 0 {
		return *r, nil
	}
	req := r.WithoutHashes()
	req.AllowMorePackages() // the other versions can need further packages
	for _, line := range override {
		wanted := versionedLine.FindStringSubmatch(line)
		if wanted == nil || wanted[3]+wanted[4] != "" || strings.Contains(line, "[") || !plainLine.MatchString(line) {
			return req, fmt.Errorf(`pyproject.toml: tool.windrow.override: %q is not a package with versions: write it like "pandas>=3"`, line)
		}
		req.rewrite(NameOf(line), func(m []string) string {
			if m[2] != "" && m[2] != wanted[2] {
				note(fmt.Sprintf("using %s instead of %s, because of override in [tool.windrow]", line, m[1]+m[2]))
			}
			return m[1] + wanted[2] + m[3]
		})
		req.Limits = append(req.Limits, line) // it can be the dependency of another package
	}
	if strings.Contains(strings.Join(r.Lines, " "), "--hash") {
		note("the hashes in " + r.From + " are not checked, because of override in [tool.windrow]")
	}
	return req, nil
}

// badPin is a chosen version that cannot work, although another one can.
type badPin struct {
	Pin    string `json:"pin"`
	Reason string `json:"reason"`
	// Override has the lines for the setting override that select the other version.
	Override []string `json:"override"`
	// Refused reports that the push must stop.
	Refused bool `json:"refused"`
}

// badPins returns all such versions, in the order of their names.
func (r *resolver) badPins() (pins []badPin) {
	for _, d := range r.sorted() {
		a := r.alternatives[d.pin()]
		if a == nil || a.advised.version == "" {
			continue
		}
		pin := badPin{Pin: d.pin(), Reason: "no wheel for the sandbox", Override: append(r.replacedNeeds(d), a.overrides()...)}
		if d.isOutdated() {
			pin.Reason, pin.Refused = "too old for Python 3.14", outdated[d.name].refused
		}
		pins = append(pins, pin)
	}
	return pins
}

// ReportBadPins names all bad pins in one note or error. It proposes a value that can replace the current setting override.
func (site *Installed) ReportBadPins(current []string, note func(string)) error {
	pins := site.BadPins
	if len(pins) == 0 {
		return nil
	}
	var names, override []string
	for _, pin := range pins {
		names = append(names, pin.Pin+" ("+pin.Reason+")")
		override = append(override, pin.Override...)
	}
	for _, line := range current {
		if !slices.ContainsFunc(override, func(other string) bool { return NameOf(other) == NameOf(line) }) {
			override = append(override, line)
		}
	}
	slices.Sort(override)
	text := fmt.Sprintf(`these versions cannot work in tasks: %s. To use others, whose results can differ, `+
		`set override = ["%s"] in [tool.windrow] of pyproject.toml, and first run your own tests with these versions on Python 3.14`,
		strings.Join(names, ", "), strings.Join(slices.Compact(override), `", "`))
	if slices.ContainsFunc(pins, func(pin badPin) bool { return pin.Refused }) {
		return errors.New(text)
	}
	note(text)
	return nil
}

// findConflicts tries the advised versions of all packages that cannot work, to find out which other pins must change with them.
// An installer reports only one conflict at a time.
func (r *resolver) findConflicts(ctx context.Context) error {
	req := r.req.WithoutHashes()
	req.AllowMorePackages() // as with the setting override
	var stuck []*alternatives
	var others []*distribution
	for _, d := range r.sorted() {
		if a := r.alternatives[d.pin()]; a != nil && a.advised.version != "" {
			req.require(d.name, a.advised.specifier)
			req.Limits = append(req.Limits, d.name+a.advised.specifier)
			stuck = append(stuck, a)
		} else if !req.Framework.owns(d.name) {
			others = append(others, d)
		}
	}
	for hasChanged := len(stuck) > 0; hasChanged; {
		_, err := r.resolve(ctx, req, r.decided) // after any other error, the advice is only less complete
		named := namedIn(unsatisfied(err))
		hasChanged = false
		for _, a := range stuck {
			changing := append([]*distribution{a.advised.old}, a.conflicts...)
			for _, other := range others {
				areRelated := slices.Contains(named, other.name) && slices.ContainsFunc(changing, func(d *distribution) bool {
					return slices.Contains(named, d.name) && (slices.Contains(other.needs(), d.name) || slices.Contains(d.needs(), other.name))
				})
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
