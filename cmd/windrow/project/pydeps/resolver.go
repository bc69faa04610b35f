package pydeps

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/windrow-dev/windrow/runtime/source/wheel"
)

// resolver chooses the versions of a project's packages, and their files for the sandbox. DESIGN.md explains the steps.
type resolver struct {
	supply  *supply
	o       Options
	asked   Requirements // as the user has written them
	req     Requirements // with the pins that were relaxed so far
	decided []string     // limits for the versions that have replaced others
	notes   []string     // about the pins that resolveFirst has relaxed

	placeholders string                   // their folder
	represented  map[string]*distribution // the packages of placeholders, by pin
	wanted       map[string]*distribution // the versions that the user would get on Linux, by name
	chosen       map[string]*distribution // by name
	found        map[string]*distribution // files for the sandbox by pin, or nil if there are none
	alternatives map[string]*alternatives // by the pin of a version that has no wheel, or is outdated
}

func newResolver(s *supply, req Requirements, o Options) (*resolver, error) {
	dir, err := os.MkdirTemp(s.tool.tmp, "placeholders-")
	if err != nil {
		return nil, err
	}
	r := &resolver{supply: s, o: o, asked: req, req: req.Clone(), placeholders: dir,
		represented: map[string]*distribution{}, found: map[string]*distribution{}, alternatives: map[string]*alternatives{}}
	for _, f := range slices.Backward(s.local) { // so that the first of equal versions counts
		d, err := readMetadata(f)
		if err == nil {
			err = r.represent(&r.req, d)
		}
		if err != nil {
			return nil, err
		}
	}
	if d := req.own; d != nil && !slices.ContainsFunc(req.Lines, func(line string) bool { return NameOf(line) == d.name }) {
		r.req.Limits, r.found[d.pin()] = append(r.req.Limits, d.pin()), d
		if err := r.represent(&r.req, d); err != nil {
			return nil, err
		}
	}
	return r, r.provideFramework()
}

// represent lets the installer choose a package without a wheel for Linux.
func (r *resolver) represent(req *Requirements, d *distribution) error {
	digest, err := writePlaceholder(r.placeholders, d)
	r.represented[d.pin()] = d
	req.allowHash(d.name, digest)
	return err
}

// run fills chosen and found.
func (r *resolver) run(ctx context.Context) (err error) {
	if err := r.buildSources(ctx); err != nil {
		return err
	}
	if err := r.takeNamedWheels(ctx); err != nil {
		return err
	}
	if err := r.reserveMembers(); err != nil {
		return err
	}
	if err := r.trimPlugins(ctx); err != nil {
		return err
	}
	r.wanted, err = r.resolveFirst(ctx)
	if err != nil {
		return err
	}
	r.chosen = r.wanted
	if r.chosen["asyncpg"] != nil && r.chosen["sqlalchemy"] != nil && r.chosen["psycopg"] == nil { // it takes the place of asyncpg
		r.req.Lines = append(r.req.Lines, "psycopg")
		if err := r.try(ctx, nil); err != nil {
			return err
		}
	}
	for {
		if err := r.checkMembers(); err != nil {
			return err
		}
		if err := r.findWheels(ctx); err != nil {
			return err
		}
		changes, err := r.changes(ctx)
		if err != nil {
			return err
		}
		if len(changes) == 0 {
			r.adviseOutdated()
			return r.findConflicts(ctx)
		}
		if err := r.apply(ctx, changes); err != nil {
			return err
		}
	}
}

// conflictingPin matches a pin in the message of an installer that has found no solution.
var conflictingPin = regexp.MustCompile(`(?:you require|user requested(?: \(constraint\))?) ([\w.-]+)(?:\[\S*\])?(?:\{[^}]*\})?==([\w.]*\w)`)

// resolveFirst installs the user's requirements. A lock file or a list of pins for an older Python can have pins that its other packages do not
// accept on that of the sandbox. These become lower limits.
func (r *resolver) resolveFirst(ctx context.Context) (map[string]*distribution, error) {
	relaxed := map[string]string{}
	for {
		all, err := r.resolve(ctx, r.req, nil)
		pins := conflictingPin.FindAllStringSubmatch(unsatisfied(err), -1)
		if len(pins) < 2 || relaxed[wheel.NormalName(pins[len(pins)-1][1])] != "" {
			for _, name := range slices.Sorted(maps.Keys(relaxed)) {
				if d := all[name]; d != nil && d.version != relaxed[name] {
					r.notes = append(r.notes, fmt.Sprintf("using %s %s instead of %s, which another package does not accept on Python 3.14", name, d.version, relaxed[name]))
				}
			}
			return all, err
		}
		name, version := wheel.NormalName(pins[len(pins)-1][1]), pins[len(pins)-1][2]
		relaxed[name] = version
		r.req.relax(name, version)
	}
}

// newPreview returns a package that has become a preview, or nil. Installers prefer that to a conflict with another pin.
func (r *resolver) newPreview(all map[string]*distribution) *distribution {
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if old := r.wanted[name]; old != nil && FinalVersion.MatchString(old.version) && !FinalVersion.MatchString(all[name].version) {
			return all[name]
		}
	}
	return nil
}

// buildSources replaces requirements of folders, repositories and source archives by the packages that they contain.
func (r *resolver) buildSources(ctx context.Context) error {
	var places, names []string
	for _, line := range r.req.Lines {
		if s, ok := parseSource(line); ok && !r.o.mayBuild(s.name) {
			places, names = append(places, s.place), append(names, s.name)
		}
	}
	if len(names) > 0 {
		return fmt.Errorf("%s needs %s, which must be built. That runs its code on this machine: allow it with --build %s",
			r.req.From, strings.Join(places, " and "), strings.Join(names, ","))
	}
	for i, line := range r.req.Lines {
		s, ok := parseSource(line)
		if !ok {
			continue
		}
		r.o.Note("building " + s.name)
		d, err := r.supply.tool.fetch(ctx, job{lines: append(slices.Clip(r.supply.options), s.place), target: fromSource})
		if d == nil {
			return cmp.Or(err, fmt.Errorf("%s: cannot build %s", r.req.From, s.place))
		}
		// With a version instead of the file, the installer would also ask the index for the name.
		r.req.Lines[i] = d.name + s.extras + " @ " + fileURL(placeholderFile(r.placeholders, d)) + " " + s.marker
		if err := r.represent(&r.req, d); err != nil {
			return err
		}
		r.found[d.pin()] = d // an index can have other code with this name
	}
	return nil
}

// takeNamedWheels installs the wheels for the sandbox that the requirements name by a URL or a path. The user has
// chosen them, so they also replace our corrected ones.
func (r *resolver) takeNamedWheels(ctx context.Context) error {
	for i, line := range r.req.Lines {
		s, _ := parseSource(line)
		if !strings.Contains(s.place, wheel.Platform+".whl") || s.marker != "" { // markers are evaluated for Linux
			continue
		}
		d, err := r.supply.tool.fetch(ctx, job{lines: []string{line}, target: forSandbox})
		if d == nil {
			return cmp.Or(err, fmt.Errorf("%s: cannot install %s", r.req.From, s.place))
		}
		digest, err := writePlaceholder(r.placeholders, d)
		if err != nil {
			return err
		}
		r.represented[d.pin()], r.found[d.pin()] = d, d
		r.req.Lines[i] = d.name + s.extras + " @ " + fileURL(placeholderFile(r.placeholders, d))
		if strings.Contains(line, "--hash") {
			r.req.Lines[i] += " --hash=sha256:" + digest
		}
	}
	return nil
}

// resolve installs requirements for Linux, within more limits. It adds a placeholder for each package that has no wheel.
func (r *resolver) resolve(ctx context.Context, req Requirements, limits []string) (map[string]*distribution, error) {
	req = req.Clone()
	req.Lines = append(req.Lines, "--find-links "+fileURL(r.placeholders))
	if req.Partial {
		req.Limits = append(req.Limits, "six>=1.16") // older ones do not work on the sandbox's Python, and would break all code that needs it
	}
	tried := map[string]bool{}
	for {
		all, failed := r.supply.tool.installAll(ctx, req, limits)
		if failed == nil {
			return r.complete(all), nil
		}
		name, specifier := withoutWheel(failed, tried)
		if name == "" {
			return nil, failed
		}
		tried[name] = true
		d, err := r.substitute(ctx, name, specifier)
		if d == nil {
			return nil, cmp.Or(err, failed)
		}
		if err := r.represent(&req, d); err != nil {
			return nil, err
		}
	}
}

// complete replaces placeholders by their packages. It adds the compiled part of psycopg, which would otherwise look for the system's libpq.
func (r *resolver) complete(all map[string]*distribution) map[string]*distribution {
	for name, d := range all {
		if d.compiled && len(d.machineCode) == 0 {
			all[name] = cmp.Or(r.represented[d.pin()], d)
		}
	}
	if d := all["psycopg"]; d != nil && all["psycopg-c"] == nil && all["psycopg-binary"] == nil {
		all["psycopg-c"] = &distribution{name: "psycopg-c", version: d.version, compiled: true}
	}
	return all
}

// lowestVersion matches the lower limit in a specifier.
var lowestVersion = regexp.MustCompile(`(==|>=|~=)(\d(?:[\w.]*\w)?)(\.\*)?`)

// substitute returns a package that has no wheel for Linux and the sandbox's Python, or nil if it does not exist.
func (r *resolver) substitute(ctx context.Context, name, specifier string) (*distribution, error) {
	requirement := r.asked.withHashes(name, specifier)
	if d, err := r.supply.published(ctx, name, requirement); d != nil || err != nil {
		return d, err
	}
	tool, lines := r.supply.tool, append(slices.Clip(r.supply.options), requirement)
	if tool.name == "uv" { // run_pip.py has accepted them already
		for _, python := range []string{"3.13", "3.12", "3.11", "3.10", "3.9", "3.8"} {
			if d, err := tool.fetch(ctx, job{lines: lines, python: python}); d != nil || err != nil {
				return d, err
			}
		}
	}
	if r.o.mayBuild(name) {
		r.o.Note("building " + name + specifier)
		d, err := tool.fetch(ctx, job{lines: lines, target: fromSource})
		if d == nil || d.compiled { // it needs a compiler
			d, err = r.supply.build(ctx, name+specifier)
		}
		if err == nil {
			r.found[d.pin()] = d
		}
		return d, err
	}
	archive, err := tool.readSource(ctx, slices.Clip(r.supply.options), name, specifier, requirement)
	if err != nil {
		return nil, err
	}
	if d, err := tool.copySource(archive, name); d != nil || err != nil {
		if d != nil {
			r.found[d.pin()] = d
		}
		return d, err
	}
	d := &distribution{name: name, version: "0", compiled: true, guessed: true}
	_, d.recorded = recordOf(archive, name)
	if m := lowestVersion.FindStringSubmatch(specifier); m != nil {
		d.version, d.guessed = m[2], m[1] != "==" || m[3] != ""
	}
	if !tool.exists(ctx, slices.Clip(r.supply.options), name, d.knownVersion()) {
		return nil, nil
	}
	d.metadata = fmt.Appendf(nil, "Metadata-Version: 2.1\nName: %s\nVersion: %s\n", name, d.version)
	return d, nil
}

// sorted returns the chosen packages in the order of their names.
func (r *resolver) sorted() []*distribution {
	return slices.SortedFunc(maps.Values(r.chosen), func(a, b *distribution) int { return cmp.Compare(a.name, b.name) })
}

// parallelInstallers limits how many processes of the installer run at the same time.
const parallelInstallers = 4

// findWheels looks for the files of the chosen versions. It builds those that the user has asked for.
func (r *resolver) findWheels(ctx context.Context) error {
	all := slices.DeleteFunc(r.sorted(), func(d *distribution) bool { _, known := r.found[d.pin()]; return known })
	found, errs := make([]*distribution, len(all)), make([]error, len(all))
	var group sync.WaitGroup
	slots := make(chan struct{}, parallelInstallers)
	for i, d := range all {
		slots <- struct{}{}
		group.Go(func() {
			defer func() { <-slots }()
			found[i], errs[i] = r.supply.find(ctx, d, r.asked.withHashes(d.name, "=="+d.version))
		})
	}
	group.Wait()
	err := cmp.Or(errs...)
	for i, d := range all {
		if err == nil && found[i] == nil && r.o.mayBuild(d.name) {
			r.o.Note("building " + d.pin())
			found[i], err = r.supply.build(ctx, SourceName(d.name)+"=="+d.version)
		}
		r.found[d.pin()] = found[i]
	}
	return err
}

// change replaces a version without a wheel.
type change struct {
	old       *distribution
	version   string
	specifier string
}

func (c change) isUpgrade() bool { return wheel.CompareVersions(c.version, c.old.version) > 0 }

func (c change) keepsMajor() bool { return NextMajor(c.version) == NextMajor(c.old.version) }

// alternatives holds the versions that could replace one without a wheel.
type alternatives struct {
	untried []change // those that need no consent, the best first
	// advised is the change to propose if none of them fits. Its version is empty if no version has a wheel.
	advised      change
	needsConsent bool            // advised has not been tried, because it is a later major version
	conflicts    []*distribution // the packages whose versions do not fit advised
}

func newAlternatives(all []change, keepsMajor bool) *alternatives {
	if len(all) == 0 {
		return &alternatives{}
	}
	needsConsent := func(c change) bool { return keepsMajor && c.isUpgrade() && !c.keepsMajor() }
	advised := all[max(0, slices.IndexFunc(all, change.isUpgrade))]
	return &alternatives{untried: slices.DeleteFunc(all, needsConsent), advised: advised, needsConsent: needsConsent(advised)}
}

// changes returns the next version to try for each package without a wheel.
func (r *resolver) changes(ctx context.Context) (list []change, err error) {
	for _, d := range r.sorted() {
		if r.found[d.pin()] != nil {
			continue
		}
		if r.alternatives[d.pin()] == nil {
			all, err := r.supply.otherVersions(ctx, d, r.req.keepsMajor(d.name))
			if err != nil {
				return nil, err
			}
			r.alternatives[d.pin()] = newAlternatives(all, r.req.keepsMajor(d.name))
		}
		if a := r.alternatives[d.pin()]; len(a.untried) > 0 {
			list = append(list, a.untried[0])
			a.untried = a.untried[1:]
		}
	}
	return list, nil
}

// partners maps compiled packages to the package that works with exactly one of their versions.
var partners = map[string]string{"pydantic-core": "pydantic", "psycopg-c": "psycopg", "psycopg-binary": "psycopg"}

// apply makes all changes that the other requirements allow.
func (r *resolver) apply(ctx context.Context, changes []change) error {
	err := r.try(ctx, changes)
	if unsatisfied(err) == "" {
		return err
	}
	if len(changes) == 1 {
		return nil
	}
	for _, c := range changes {
		if err := r.apply(ctx, []change{c}); err != nil {
			return err
		}
	}
	return nil
}

// try resolves the requirements with changes. A newer version replaces the user's pin, and those of its dependencies that
// conflict with it. An older one must satisfy all requirements.
func (r *resolver) try(ctx context.Context, changes []change) error {
	req, decided := r.req.WithoutHashes(), slices.Clone(r.decided)
	var dependencies []string
	for _, c := range changes {
		partner := r.chosen[partners[c.old.name]]
		for _, d := range []*distribution{c.old, partner} {
			if d != nil && c.isUpgrade() {
				req.relax(d.name, d.version)
				dependencies = append(dependencies, d.needs()...)
			}
		}
		decided = append(decided, c.old.name+c.specifier)
		if partner != nil && partner.name == "psycopg" { // it needs its partner only with an extra
			decided = append(decided, partner.name+c.specifier)
		}
	}
	for {
		all, err := r.resolve(ctx, req, decided)
		if d := r.newPreview(all); d != nil {
			decided = append(decided, d.name+"!="+d.version)
			continue
		}
		if err == nil {
			for name, d := range all {
				if old := r.wanted[name]; old != nil && old.version == d.version {
					all[name] = old // its hashes are verified
				}
			}
			r.req, r.decided, r.chosen = req, decided, all
			return nil
		}
		conflict := wheel.NormalName(unsatisfied(err))
		i := slices.IndexFunc(dependencies, func(name string) bool { return r.chosen[name] != nil && strings.Contains(conflict, name) })
		if i < 0 {
			return err
		}
		name := dependencies[i]
		req.relax(name, r.chosen[name].version)
		dependencies = slices.DeleteFunc(dependencies, func(other string) bool { return other == name })
	}
}
