package pydeps

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/runtime/source/wheel"
)

// resolveAll runs a resolver. If the requirements are partial, it gives up the pins and then the packages that prevent a solution,
// so that they break only the code that needs them. notes says what it has given up.
func resolveAll(ctx context.Context, s *supply, req Requirements, o Options) (r *resolver, notes []string, err error) {
	req = req.Clone()
	if req.Partial {
		req.Lines = slices.DeleteFunc(req.Lines, func(line string) bool {
			source, ok := parseSource(line)
			if ok = ok && !o.mayBuild(source.name); ok {
				notes = append(notes, fmt.Sprintf("%s is not installed, because building it runs its code on this machine: allow that with --build %s",
					source.place, source.name))
			}
			return ok
		})
	}
	var unpinned []string
	for {
		if r, err = newResolver(s, req, o); err == nil {
			err = r.run(ctx)
		}
		if err == nil || !req.Partial {
			break
		}
		conflict := unsatisfied(err)
		if pins := req.Unpin(conflict); pins != nil {
			unpinned = append(unpinned, pins...)
			continue
		}
		name := req.drop(conflict)
		if name == "" {
			break
		}
		reason := strings.Join(strings.Fields(conflict[max(0, strings.Index(conflict, "Because ")):]), " ")
		notes = append(notes, fmt.Sprintf("%s cannot be installed, so files and tasks that import it fail: %.300s", name, reason))
	}
	if unpinned != nil {
		notes = append(notes, "using other versions instead of these, which conflict with current providers or cannot be installed: "+strings.Join(unpinned, ", "))
	}
	return r, notes, err
}

// packageWord matches the names of packages in the output of an installer, and other words.
var packageWord = regexp.MustCompile(`[A-Za-z0-9](?:[\w.-]*\w)?`)

// namedIn returns the normalized words of an installer's output, the last first. It names the user's requirements at its end.
func namedIn(output string) []string {
	names := packageWord.FindAllString(output, -1)
	for i := range names {
		names[i] = wheel.NormalName(names[i])
	}
	slices.Reverse(names)
	return names
}

// Unpin accepts all versions of the packages in a conflict. It returns the requirements that it has changed.
func (r *Requirements) Unpin(conflict string) (changed []string) {
	for _, name := range namedIn(conflict) {
		r.rewrite(name, func(m []string) string {
			if slices.Contains(sameMajor, name) || r.Framework.owns(name) || strings.TrimSpace(m[2]) == "" {
				return m[0]
			}
			changed = append(changed, strings.TrimSpace(m[1]+m[2]))
			return m[1] + m[3]
		})
	}
	return changed
}

// drop removes a requirement in a conflict and returns its name, or "". Those that the framework needs stay.
func (r *Requirements) drop(conflict string) string {
	for _, name := range namedIn(conflict) {
		is := func(line string) bool { return NameOf(line) == name && !strings.HasPrefix(line, "-") }
		if slices.ContainsFunc(r.Lines, is) && !slices.Contains(r.Framework.Needs, name) && !slices.Contains(sameMajor, name) {
			r.Lines = slices.DeleteFunc(r.Lines, is)
			return name
		}
	}
	return ""
}
