package project

import (
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/runtime/source/wheel"
)

// resolveAll runs a resolver. If the requirements are partial, it gives up the pins and then the packages that prevent a solution,
// so that they break only the code that needs them. notes says what it has given up.
func resolveAll(ctx context.Context, s *supply, req requirements, o Options) (r *resolver, notes []string, err error) {
	req = req.clone()
	if req.partial {
		req.lines = slices.DeleteFunc(req.lines, func(line string) bool {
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
		if err == nil || !req.partial {
			break
		}
		conflict := unsatisfied(err)
		if pins := req.unpin(conflict); pins != nil {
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

// isFixed reports whether no other version can replace the required one: results would differ, or the SDK depends on it.
func isFixed(name string) bool {
	return slices.Contains(sameMajor, name) || strings.HasPrefix(name, "apache-airflow") && name != "apache-airflow-client"
}

// unpin accepts all versions of the packages in a conflict. It returns the requirements that it has changed.
func (r *requirements) unpin(conflict string) (changed []string) {
	for _, name := range namedIn(conflict) {
		r.rewrite(name, func(m []string) string {
			if isFixed(name) || strings.TrimSpace(m[2]) == "" {
				return m[0]
			}
			changed = append(changed, strings.TrimSpace(m[1]+m[2]))
			return m[1] + m[3]
		})
	}
	return changed
}

// drop removes a requirement in a conflict and returns its name, or "". Those that all DAGs need stay.
func (r *requirements) drop(conflict string) string {
	needed := withProviders(requirements{}).lines
	for _, name := range namedIn(conflict) {
		is := func(line string) bool { return nameOf(line) == name && !strings.HasPrefix(line, "-") }
		if slices.ContainsFunc(r.lines, is) && !slices.ContainsFunc(needed, is) && !slices.Contains(sameMajor, name) {
			r.lines = slices.DeleteFunc(r.lines, is)
			return name
		}
	}
	return ""
}

// trimmedProviders lists providers whose dependencies are far larger than a module can be, with the dependencies that are installed.
// Users can list the clients of further services.
var trimmedProviders = map[string][]string{
	providerPrefix + "google": {"gcloud-aio-auth", "gcloud-aio-bigquery", "gcloud-aio-storage", "google-api-core", "google-api-python-client",
		"google-auth", "google-auth-httplib2", "google-cloud-bigquery", "google-cloud-storage", providerPrefix + "common-sql"},
	providerPrefix + "microsoft-azure": {"azure-identity", "azure-storage-blob"},
}

// trimProviders replaces the dependencies of the trimmedProviders among the requirements.
func (r *resolver) trimProviders(ctx context.Context) error {
	for _, name := range slices.Sorted(maps.Keys(trimmedProviders)) {
		if !r.req.partial || !slices.Contains(r.req.lines, name) {
			continue
		}
		d, err := r.supply.tool.fetch(ctx, job{lines: append(slices.Clip(r.supply.options), name), target: forSandbox})
		if d == nil {
			return err
		}
		d.metadata = fmt.Appendf(nil, "Metadata-Version: 2.1\nName: %s\nVersion: %s\nRequires-Dist: %s\n", name, d.version,
			strings.Join(trimmedProviders[name], "\nRequires-Dist: "))
		r.req.limits, r.found[d.pin()] = append(r.req.limits, d.pin()), d
		if err := r.represent(&r.req, d); err != nil {
			return err
		}
	}
	return nil
}
