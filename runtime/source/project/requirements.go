package project

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/BurntSushi/toml"
)

// requirements lists the dependencies of a Python project.
type requirements struct {
	from  string   // file that contains them, for messages
	lines []string // in the format of requirements.txt
	// limits are versions of packages that others can need, in the same format.
	limits []string
}

// pyproject is the part of pyproject.toml that Build needs.
type pyproject struct {
	Project struct {
		Dependencies []string `toml:"dependencies"`
	} `toml:"project"`
	Tool struct {
		Windrow struct {
			Entry string `toml:"entry"`
			moduleSettings
		} `toml:"windrow"`
		UV     map[string]any `toml:"uv"`
		Poetry struct {
			Dependencies map[string]any `toml:"dependencies"`
		} `toml:"poetry"`
	} `toml:"tool"`
}

const pyprojectFile = "pyproject.toml"

func readPyproject(dir string) (p pyproject, err error) {
	text, err := readSmall(filepath.Join(dir, pyprojectFile))
	if errors.Is(err, fs.ErrNotExist) {
		return p, nil
	}
	if err == nil {
		err = toml.Unmarshal(text, &p)
	}
	if err != nil {
		return p, fmt.Errorf("pyproject.toml: %w", err)
	}
	return p, nil
}

// folderRequirements returns the dependencies of a folder: those of requirements.txt, otherwise
// the versions in poetry.lock or uv.lock, otherwise those of pyproject.toml.
func folderRequirements(ctx context.Context, dir string, p pyproject) (requirements, error) {
	switch {
	case exists(dir, "requirements.txt"):
		lines, limits, err := readRequirements(filepath.Join(dir, "requirements.txt"), 0)
		if i := slices.IndexFunc(lines, projectItself.MatchString); i >= 0 && len(p.Project.Dependencies) > 0 { // its files are uploaded anyway
			lines = slices.Replace(lines, i, i+1, p.Project.Dependencies...)
		}
		return requirements{from: "requirements.txt", lines: withoutUnneeded(lines), limits: limits}, err
	case exists(dir, poetryLock), len(p.Project.Dependencies) == 0 && len(p.Tool.Poetry.Dependencies) > 1: // python itself is one of them
		return poetryRequirements(dir, p)
	case exists(dir, "uv.lock"):
		if lines, err := lockedRequirements(ctx, dir); err == nil {
			return requirements{from: "uv.lock", lines: withoutUnneeded(lines)}, nil
		}
	}
	return requirements{from: pyprojectFile, lines: withoutUnneeded(p.Project.Dependencies)}, nil
}

// projectItself matches the requirement of the folder that contains requirements.txt.
var projectItself = regexp.MustCompile(`^(?:(?:-e|--editable)[ =]\s*)?\./?$`)

// lockedRequirements returns the exact versions in uv.lock.
func lockedRequirements(ctx context.Context, dir string) ([]string, error) {
	cmd := exec.CommandContext(ctx, "uv", "export", "--quiet", "--frozen", "--no-dev", "--no-emit-project", "--no-hashes", "--no-header", "--no-annotate")
	cmd.Dir = dir
	out, err := cmd.Output()
	return requirementLines(out), err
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
	text = bytes.ReplaceAll(bytes.ReplaceAll(text, []byte("\r\n"), []byte("\n")), []byte("\\\n"), []byte(" "))
	for line := range strings.Lines(string(text)) {
		line, _, _ := strings.Cut(" "+line, " #")
		if line = strings.TrimSpace(line); line != "" {
			lines = append(lines, line)
		}
	}
	return lines
}

// unneededLine matches a requirement of the SDK, which is part of the runtime, and the options that choose between wheels and builds.
var unneededLine = regexp.MustCompile(`(?i)^` + sdkPackage + `\s*([\[<>=!~;@ ].*)?$|^--(no|only)-binary\b`)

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
