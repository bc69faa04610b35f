package pydeps

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/cmd/windrow/project/fileset"
	"github.com/windrow-dev/windrow/runtime/source/wheel"
)

// Choice says which of a project's dependencies its tasks get. It is a part of [tool.windrow].
type Choice struct {
	// Requirements is the path of a file in the format of requirements.txt.
	Requirements string   `toml:"requirements"`
	Extras       []string `toml:"extras"`
	Groups       []string `toml:"groups"`
}

// forProduction lists the extras and groups that are installed unless the user chooses others.
var forProduction = []string{"main", "prod", "production"}

// requirementsFiles lists where projects without pyproject.toml keep their requirements, the most likely first.
var requirementsFiles = []string{"requirements.txt", "requirements/production.txt", "requirements/prod.txt", "requirements-prod.txt",
	"requirements/requirements.txt", "requirements/base.txt", "requirements/common.txt", "requirements/main.txt"}

// FolderRequirements returns the dependencies of a folder. If it lists none, they are those of the nearest folder around it, up to top.
// That folder's settings then choose among them, unless p has settings of its own.
func FolderRequirements(ctx context.Context, dir, top string, p Pyproject) (Requirements, error) {
	own := p
	for at := dir; ; {
		c := p.Tool.Windrow.Choice
		if own.HasSettings {
			c = own.Tool.Windrow.Choice
		}
		r, err := listedRequirements(ctx, at, &p, c)
		if err != nil || r.From == "" && at == top {
			return r, err
		}
		if r.From != "" {
			r.Dir = at
			if at != dir {
				r.From, _ = filepath.Rel(dir, filepath.Join(at, r.From)) // both are absolute
			}
			return withLocalPackages(r, &p)
		}
		at = filepath.Dir(at)
		if p, err = ReadPyproject(at); err != nil {
			return r, err
		}
	}
}

// listedRequirements returns the dependencies that a folder lists: those of requirements.txt, otherwise the versions in a lock file,
// otherwise those of pyproject.toml or of another usual file. Without any, the result has no origin.
func listedRequirements(ctx context.Context, dir string, p *Pyproject, c Choice) (r Requirements, err error) {
	if c.Requirements != "" {
		return FileRequirements(dir, c.Requirements, p, c)
	}
	if fileset.Exists(dir, requirementsFiles[0]) && c.Extras == nil && c.Groups == nil {
		return FileRequirements(dir, requirementsFiles[0], p, c)
	}
	if c, err = p.complete(c); err != nil {
		return r, err
	}
	switch lines := p.lines(c); {
	case fileset.Exists(dir, poetryLock), len(lines) == 0 && len(p.Tool.Poetry.Dependencies) > 1: // python itself is one of them
		return poetryRequirements(dir, p, c)
	case fileset.Exists(dir, "uv.lock"):
		return lockedRequirements(ctx, dir, lines, c)
	case len(lines) > 0:
		return Requirements{From: PyprojectFile, Lines: withoutUnneeded(lines)}, nil
	case fileset.Exists(dir, pipfileLock):
		return pipfileRequirements(dir)
	}
	if i := slices.IndexFunc(requirementsFiles, func(name string) bool { return fileset.Exists(dir, name) }); i >= 0 {
		return FileRequirements(dir, requirementsFiles[i], p, c)
	}
	return r, nil
}

// projectItself matches the requirement of the project's own folder, with extras.
var projectItself = regexp.MustCompile(`^(?:(?:-e|--editable)[ =]\s*)?(?:file:)?\./?(?:\[(.*)\])?$`)

// FileRequirements reads a file in the format of requirements.txt.
func FileRequirements(dir, name string, p *Pyproject, c Choice) (Requirements, error) {
	lines, limits, err := readRequirements(filepath.Join(dir, filepath.FromSlash(name)), 0)
	if i := slices.IndexFunc(lines, projectItself.MatchString); i >= 0 && len(p.Project.Dependencies) > 0 { // its files are uploaded anyway
		c.Extras = splitNames(projectItself.FindStringSubmatch(lines[i])[1])
		lines = slices.Replace(lines, i, i+1, p.lines(c)...)
	}
	r := Requirements{From: name, Lines: withoutUnneeded(lines), Limits: limits}
	if text, _ := fileset.ReadSmall(filepath.Join(dir, filepath.FromSlash(name))); compiledHeader.Match(text) { // err has the failure
		r.lock = lockedPackages
	}
	return r, err
}

func splitNames(list string) []string { return strings.Fields(strings.ReplaceAll(list, ",", " ")) }

// lockedRequirements returns the exact versions in uv.lock. Without a uv that can export them, they limit the lines of pyproject.toml.
func lockedRequirements(ctx context.Context, dir string, lines []string, c Choice) (Requirements, error) {
	args := []string{"export", "--quiet", "--frozen", "--no-default-groups", "--no-emit-project", "--no-hashes", "--no-header", "--no-annotate",
		"--no-emit-package=windrow-tasks"}
	for _, name := range c.Extras {
		args = append(args, "--extra="+name)
	}
	for _, name := range c.Groups {
		args = append(args, "--group="+name)
	}
	cmd := exec.CommandContext(ctx, "uv", args...)
	cmd.Dir = dir
	out, err := cmd.Output()
	if err != nil {
		locked, err := readLock(dir, "uv.lock")
		return Requirements{From: "uv.lock", Lines: withoutUnneeded(lines), Limits: lockedLimits(locked), lock: lockedVersions}, err
	}
	return Requirements{From: "uv.lock", Lines: withoutUnneeded(fileset.Lines(out)), lock: lockedPackages}, nil
}

// pipfileLock is the file with the versions that Pipenv has chosen.
const pipfileLock = "Pipfile.lock"

func pipfileRequirements(dir string) (Requirements, error) {
	var lock struct {
		Default map[string]struct{ Version, Git, Ref, File, Path, Markers string }
	}
	text, err := fileset.ReadSmall(filepath.Join(dir, pipfileLock))
	if err == nil {
		err = json.Unmarshal(text, &lock)
	}
	if err != nil {
		return Requirements{}, fmt.Errorf("%s: %w", pipfileLock, err)
	}
	var lines []string
	for _, name := range slices.Sorted(maps.Keys(lock.Default)) {
		switch p := lock.Default[name]; {
		case p.Git != "":
			lines = append(lines, name+" @ git+"+strings.TrimPrefix(p.Git, "git+")+"@"+p.Ref)
		case p.Version == "":
			lines = append(lines, p.File+p.Path)
		case strings.Contains(p.Markers, "platform"): // others repeat which versions of Python the package supports
			lines = append(lines, name+p.Version+" ; "+p.Markers)
		default:
			lines = append(lines, name+p.Version)
		}
	}
	return Requirements{From: pipfileLock, Lines: withoutUnneeded(slices.DeleteFunc(lines, projectItself.MatchString)), lock: lockedPackages}, nil
}

// complete adds the default extras and groups to a choice, and refuses unknown ones.
func (p *Pyproject) complete(c Choice) (Choice, error) {
	extras := slices.AppendSeq(slices.Collect(maps.Keys(p.Project.Extras)), maps.Keys(p.Tool.Poetry.Extras))
	groups := slices.AppendSeq(slices.Collect(maps.Keys(p.Groups)), maps.Keys(p.Tool.Poetry.Groups))
	usual := slices.Clone(forProduction)
	defaults, _ := p.Tool.UV["default-groups"].([]any)
	for _, name := range defaults {
		if name != "dev" {
			usual = append(usual, fmt.Sprint(name))
		}
	}
	for _, x := range []struct {
		key          string
		chosen       *[]string
		known, usual []string
	}{{"extras", &c.Extras, extras, forProduction}, {"groups", &c.Groups, groups, usual}} {
		slices.Sort(x.known)
		if *x.chosen == nil {
			*x.chosen = slices.DeleteFunc(x.known, func(name string) bool { return !slices.Contains(x.usual, name) })
		} else if i := slices.IndexFunc(*x.chosen, func(name string) bool { return !slices.Contains(x.known, name) }); i >= 0 {
			return c, fmt.Errorf("pyproject.toml: tool.windrow.%s: there is no %q. The project has %q", x.key, (*x.chosen)[i], x.known)
		}
	}
	return c, nil
}

// lines returns the dependencies in the standard tables, with some extras and groups.
func (p *Pyproject) lines(c Choice) []string {
	return slices.Concat(p.Project.Dependencies, p.optionalLines(c, map[string]bool{}))
}

// optionalLines returns the requirements of extras and groups, and of those that they include.
func (p *Pyproject) optionalLines(c Choice, seen map[string]bool) (lines []string) {
	var items []any
	for _, name := range c.Extras {
		for _, line := range p.Project.Extras[name] {
			items = append(items, line)
		}
	}
	for _, name := range c.Groups {
		items = append(items, p.Groups[name]...)
	}
	for _, item := range items {
		line := fmt.Sprint(item)
		if seen[line] {
			continue
		}
		seen[line] = true
		if table, ok := item.(map[string]any); ok {
			lines = append(lines, p.optionalLines(Choice{Groups: []string{fmt.Sprint(table["include-group"])}}, seen)...)
		} else if NameOf(line) == wheel.NormalName(p.Project.Name) {
			_, extras, _ := strings.Cut(line, "[")
			extras, _, _ = strings.Cut(extras, "]")
			lines = append(lines, p.optionalLines(Choice{Extras: splitNames(extras)}, seen)...)
		} else {
			lines = append(lines, line)
		}
	}
	return lines
}

// ChoiceWith returns advice to install the extra or group that contains a package, or "". Packages for Django often have a prefix.
func (p *Pyproject) ChoiceWith(name string) string {
	has := func(c Choice) bool {
		return slices.ContainsFunc(p.optionalLines(c, map[string]bool{}), func(line string) bool {
			return strings.TrimPrefix(NameOf(line), "django-") == strings.TrimPrefix(wheel.NormalName(name), "django-")
		})
	}
	for _, extra := range slices.Sorted(maps.Keys(p.Project.Extras)) {
		if has(Choice{Extras: []string{extra}}) {
			return fmt.Sprintf("%s is in an extra: add %q to extras in [tool.windrow] of pyproject.toml", name, extra)
		}
	}
	for _, group := range slices.Sorted(maps.Keys(p.Groups)) {
		if has(Choice{Groups: []string{group}}) {
			return fmt.Sprintf("%s is in a dependency group: add %q to groups in [tool.windrow] of pyproject.toml", name, group)
		}
	}
	return ""
}
