package project

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"unicode/utf16"

	"github.com/BurntSushi/toml"
)

// requirements lists the dependencies of a Python project.
type requirements struct {
	from  string   // file that contains them, for messages
	lines []string // in the format of requirements.txt
	// limits are versions of packages that others can need, in the same format.
	limits []string
	lock   lockLevel
	// dir is the folder that lists them, if folderRequirements has searched for it.
	dir string
	// members lists the packages that are folders of the project or its workspace. No index may supply them.
	members []string
	// partial allows to give up requirements that cannot be satisfied.
	partial bool
	// own stands for the project itself, which its plugins can require. It can be nil.
	own *distribution
}

// pyproject is the part of pyproject.toml that Build needs.
type pyproject struct {
	Project struct {
		Name         string                       `toml:"name"`
		Version      string                       `toml:"version"`
		Dependencies []string                     `toml:"dependencies"`
		Extras       map[string][]string          `toml:"optional-dependencies"`
		EntryPoints  map[string]map[string]string `toml:"entry-points"`
	} `toml:"project"`
	BuildSystem map[string]any `toml:"build-system"`
	// Groups has requirements, and tables that include other groups.
	Groups map[string][]any `toml:"dependency-groups"`
	Tool   struct {
		Windrow struct {
			Name     string   `toml:"name"`
			Entry    string   `toml:"entry"`
			Include  []string `toml:"include"`
			Exclude  []string `toml:"exclude"`
			Override []string `toml:"override"`
			choice
			moduleSettings
		} `toml:"windrow"`
		UV     map[string]any `toml:"uv"`
		Poetry struct {
			Name         string              `toml:"name"`
			Dependencies map[string]any      `toml:"dependencies"`
			Extras       map[string][]string `toml:"extras"`
			Groups       map[string]struct {
				Dependencies map[string]any `toml:"dependencies"`
			} `toml:"group"`
		} `toml:"poetry"`
	} `toml:"tool"`
	hasSettings bool // it has [tool.windrow]
}

const pyprojectFile = "pyproject.toml"

func readPyproject(dir string) (p pyproject, err error) {
	text, err := readSmall(filepath.Join(dir, pyprojectFile))
	if errors.Is(err, fs.ErrNotExist) {
		return p, nil
	}
	var meta toml.MetaData
	if err == nil {
		meta, err = toml.Decode(string(text), &p)
	}
	if err != nil {
		return p, fmt.Errorf("pyproject.toml: %w", err)
	}
	p.hasSettings = meta.IsDefined("tool", "windrow")
	for _, key := range meta.Keys() {
		if len(key) > 2 && key[0] == "tool" && key[1] == "windrow" && !slices.Contains(ownKeys, key[2]) {
			return p, fmt.Errorf("pyproject.toml: [tool.windrow] has no key %q: use %s", key[2], strings.Join(ownKeys, ", "))
		}
	}
	return p, nil
}

// ownKeys lists the keys of [tool.windrow].
var ownKeys = []string{"name", "entry", "include", "exclude", "requirements", "extras", "groups", "override", "env", "network", "connections",
	"optional-packages", "optional-programs", "optional-paths", "optional-hosts", "warm-up"}

// Names returns the module names in a folder's pyproject.toml: that of [tool.windrow], and that of the project in lower
// case, with - for dots and spaces. Each can be empty. Build reports errors in the file.
func Names(dir string) (own, project string) {
	p, _ := readPyproject(dir)
	return p.Tool.Windrow.Name, strings.ToLower(strings.NewReplacer(" ", "-", ".", "-").Replace(cmp.Or(p.Project.Name, p.Tool.Poetry.Name)))
}

// requirementName matches the name of a package at the start of a requirement.
var requirementName = regexp.MustCompile(`^[\w.-]+`)

// maxIncludes limits how deep requirements.txt can include other files.
const maxIncludes = 8

// includeLine matches a line that includes another file.
var includeLine = regexp.MustCompile(`^(-r|--requirement|-c|--constraint)[ =]?\s*(.+)$`)

// readRequirements reads a requirements.txt with the files that it includes. limits are the lines of its constraints.
func readRequirements(file string, depth int) (lines, limits []string, err error) {
	text, err := readSmall(file)
	if err != nil {
		return nil, nil, err
	}
	if depth > maxIncludes {
		return nil, nil, fmt.Errorf("%s: requirements files include each other", file)
	}
	for _, line := range requirementLines(text) {
		m := includeLine.FindStringSubmatch(line)
		if m == nil {
			lines = append(lines, line)
			continue
		}
		other := m[2]
		if release := airflowConstraints.FindStringSubmatch(other); release != nil { // current providers need newer versions
			limits = append(limits, "apache-airflow=="+release[1])
			continue
		}
		if isRemote(other) {
			return nil, nil, fmt.Errorf("%s includes %s: download that file into the project", filepath.Base(file), other)
		}
		if !filepath.IsAbs(other) {
			other = filepath.Join(filepath.Dir(file), other)
		}
		innerLines, innerLimits, err := readRequirements(other, depth+1)
		if err != nil {
			return nil, nil, err
		}
		limits = append(limits, innerLimits...)
		if strings.HasPrefix(m[1], "-c") || strings.HasPrefix(m[1], "--c") {
			limits = append(limits, withoutUnneeded(innerLines)...)
		} else {
			lines = append(lines, innerLines...)
		}
	}
	return lines, limits, nil
}

// requirementLines returns the lines of a requirements file without comments. It joins lines that
// end with a backslash.
func requirementLines(text []byte) (lines []string) {
	text = bytes.ReplaceAll(bytes.ReplaceAll(utf8Text(text), []byte("\r\n"), []byte("\n")), []byte("\\\n"), []byte(" "))
	for line := range strings.Lines(string(text)) {
		line, _, _ := strings.Cut(" "+line, " #")
		line = strings.TrimSpace(line)
		if line != "" {
			lines = append(lines, line)
		}
	}
	return lines
}

// utf8Text removes a byte order mark. `pip freeze` in PowerShell writes UTF-16.
func utf8Text(text []byte) []byte {
	rest, ok := bytes.CutPrefix(text, []byte("\xff\xfe"))
	if !ok {
		return bytes.TrimPrefix(text, []byte("\xef\xbb\xbf"))
	}
	var units []uint16
	for ; len(rest) >= 2; rest = rest[2:] {
		units = append(units, binary.LittleEndian.Uint16(rest))
	}
	return []byte(string(utf16.Decode(units)))
}

// unneededLine matches a requirement of the SDK, which is part of the runtime, and the options that choose between wheels and builds.
// The SDK is windrow-tasks, or the path of its wheel. The name windrow belongs to another project, which no user means.
var unneededLine = regexp.MustCompile(`(?i)^windrow([-_.]tasks)?\s*([\[<>=!~;@ ].*)?$|(^|/)windrow_tasks-[^/]*\.whl\b|^--(no|only)-binary\b`)

func withoutUnneeded(lines []string) []string {
	return slices.DeleteFunc(slices.Clone(lines), unneededLine.MatchString)
}

// scriptBlock matches the inline metadata of a Python file, as its standard defines it:
// https://packaging.python.org/en/latest/specifications/inline-script-metadata/
var scriptBlock = regexp.MustCompile(`(?m)^# /// script$\s((?:^#(?:| .*)$\s)+)^# ///$`)

// scriptRequirements returns the dependencies in the inline metadata of a Python file.
func scriptRequirements(name string, text []byte) (requirements, error) {
	blocks := scriptBlock.FindAllSubmatch(bytes.ReplaceAll(text, []byte("\r\n"), []byte("\n")), 2)
	if len(blocks) == 0 {
		return requirements{}, nil
	}
	if len(blocks) > 1 {
		return requirements{}, fmt.Errorf("%s has two blocks `# /// script`: keep one", name)
	}
	var content strings.Builder
	for line := range strings.Lines(string(blocks[0][1])) {
		content.WriteString(strings.TrimPrefix(strings.TrimPrefix(line, "#"), " "))
	}
	var meta struct {
		Dependencies []string `toml:"dependencies"`
	}
	if err := toml.Unmarshal([]byte(content.String()), &meta); err != nil {
		return requirements{}, fmt.Errorf("%s: the block `# /// script`: %w", name, err)
	}
	return requirements{from: name, lines: withoutUnneeded(meta.Dependencies)}, nil
}
