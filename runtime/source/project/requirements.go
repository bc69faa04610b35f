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
		lines, err := readRequirements(filepath.Join(dir, "requirements.txt"), 0)
		return requirements{from: "requirements.txt", lines: withoutBuiltIn(lines)}, err
	case exists(dir, poetryLock), len(p.Project.Dependencies) == 0 && len(p.Tool.Poetry.Dependencies) > 1: // python itself is one of them
		return poetryRequirements(dir, p)
	case exists(dir, "uv.lock"):
		if lines, err := lockedRequirements(ctx, dir); err == nil {
			return requirements{from: "uv.lock", lines: withoutBuiltIn(unlockData(lines, p.Project.Dependencies))}, nil
		}
	}
	return requirements{from: pyprojectFile, lines: withoutBuiltIn(p.Project.Dependencies)}, nil
}

// lockedRequirements returns the exact versions in uv.lock.
func lockedRequirements(ctx context.Context, dir string) ([]string, error) {
	cmd := exec.CommandContext(ctx, "uv", "export", "--quiet", "--frozen", "--no-dev", "--no-emit-project", "--no-hashes", "--no-header", "--no-annotate")
	cmd.Dir = dir
	out, err := cmd.Output()
	return requirementLines(out), err
}

// unlockData replaces the exact versions of packages in dataPackages by what the project itself needs.
func unlockData(locked, needed []string) (lines []string) {
	isData := func(line string) bool { return dataPackages[normalName(requirementName.FindString(line))] != "" }
	for _, line := range locked {
		if !isData(line) {
			lines = append(lines, line)
		}
	}
	for _, line := range needed {
		if isData(line) {
			lines = append(lines, line)
		}
	}
	return lines
}

// requirementName matches the name of a package at the start of a requirement.
var requirementName = regexp.MustCompile(`^[\w.-]+`)

// maxIncludes limits how deep requirements.txt can include other files.
const maxIncludes = 8

// includeLine matches a line that includes another file.
var includeLine = regexp.MustCompile(`^(-r|--requirement|-c|--constraint)[ =]?\s*(.+)$`)

// readRequirements reads a requirements.txt with the files that it includes.
func readRequirements(file string, depth int) ([]string, error) {
	text, err := readSmall(file)
	if err != nil {
		return nil, err
	}
	if depth > maxIncludes {
		return nil, fmt.Errorf("%s: requirements files include each other", file)
	}
	var out []string
	for _, line := range requirementLines(text) {
		m := includeLine.FindStringSubmatch(line)
		if m == nil {
			out = append(out, line)
			continue
		}
		other := filepath.Join(filepath.Dir(file), m[2])
		if strings.HasPrefix(m[1], "-c") || strings.HasPrefix(m[1], "--c") {
			out = append(out, "-c "+other)
			continue
		}
		inner, err := readRequirements(other, depth+1)
		if err != nil {
			return nil, err
		}
		out = append(out, inner...)
	}
	return out, nil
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

// builtInLine matches a requirement of a package that the runtime contains.
var builtInLine = regexp.MustCompile(`(?i)^(` + sdkPackage + `|` + strings.Join(builtIn, "|") + `)\s*([\[<>=!~;@ ].*)?$`)

// poolExtra matches the extra of psycopg with its connection pools, which the runtime lacks.
var poolExtra = regexp.MustCompile(`^psycopg\s*\[[^\]]*\bpool\b`)

// withoutBuiltIn removes packages from a list of requirements that the runtime contains.
func withoutBuiltIn(lines []string) (out []string) {
	for _, line := range lines {
		switch {
		case !builtInLine.MatchString(line):
			out = append(out, line)
		case poolExtra.MatchString(line) && !strings.Contains(line, "--hash"): // files with hashes also list the pools
			out = append(out, "psycopg-pool")
		}
	}
	return out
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
	return requirements{from: name, lines: withoutBuiltIn(meta.Dependencies)}, nil
}
