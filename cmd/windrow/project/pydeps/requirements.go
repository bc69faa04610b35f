package pydeps

import (
	"bytes"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/BurntSushi/toml"

	"github.com/windrow-dev/windrow/cmd/windrow/project/fileset"
)

// Requirements lists the dependencies of a Python project.
type Requirements struct {
	From  string   // file that contains them, for messages
	Lines []string // in the format of requirements.txt
	// Limits are versions of packages that others can need, in the same format.
	Limits []string
	lock   lockLevel
	// Dir is the folder that lists them, if FolderRequirements has searched for it.
	Dir string
	// members lists the packages that are folders of the project or its workspace. No index may supply them.
	members []string
	// Partial allows to give up requirements that cannot be satisfied.
	Partial   bool
	Framework Framework
	// own stands for the project itself, which its plugins can require. It can be nil.
	own *distribution
}

// requirementName matches the name of a package at the start of a requirement.
var requirementName = regexp.MustCompile(`^[\w.-]+`)

// maxIncludes limits how deep requirements.txt can include other files.
const maxIncludes = 8

// includeLine matches a line that includes another file.
var includeLine = regexp.MustCompile(`^(-r|--requirement|-c|--constraint)[ =]?\s*(.+)$`)

// readRequirements reads a requirements.txt with the files that it includes. limits are the lines of its constraints.
func readRequirements(file string, depth int) (lines, limits []string, err error) {
	text, err := fileset.ReadSmall(file)
	if err != nil {
		return nil, nil, err
	}
	if depth > maxIncludes {
		return nil, nil, fmt.Errorf("%s: requirements files include each other", file)
	}
	for _, line := range fileset.Lines(text) {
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

// unneededLine matches a requirement of the SDK, which is part of the runtime, and the options that choose between wheels and builds.
// The SDK is windrow-tasks, or the path of its wheel. The name windrow belongs to another project, which no user means.
var unneededLine = regexp.MustCompile(`(?i)^windrow([-_.]tasks)?\s*([\[<>=!~;@ ].*)?$|(^|/)windrow_tasks-[^/]*\.whl\b|^--(no|only)-binary\b`)

func withoutUnneeded(lines []string) []string {
	return slices.DeleteFunc(slices.Clone(lines), unneededLine.MatchString)
}

// scriptBlock matches the inline metadata of a Python file, as its standard defines it:
// https://packaging.python.org/en/latest/specifications/inline-script-metadata/
var scriptBlock = regexp.MustCompile(`(?m)^# /// script$\s((?:^#(?:| .*)$\s)+)^# ///$`)

// ScriptRequirements returns the dependencies in the inline metadata of a Python file.
func ScriptRequirements(name string, text []byte) (Requirements, error) {
	blocks := scriptBlock.FindAllSubmatch(bytes.ReplaceAll(text, []byte("\r\n"), []byte("\n")), 2)
	if len(blocks) == 0 {
		return Requirements{}, nil
	}
	if len(blocks) > 1 {
		return Requirements{}, fmt.Errorf("%s has two blocks `# /// script`: keep one", name)
	}
	var content strings.Builder
	for line := range strings.Lines(string(blocks[0][1])) {
		content.WriteString(strings.TrimPrefix(strings.TrimPrefix(line, "#"), " "))
	}
	var meta struct {
		Dependencies []string `toml:"dependencies"`
	}
	if err := toml.Unmarshal([]byte(content.String()), &meta); err != nil {
		return Requirements{}, fmt.Errorf("%s: the block `# /// script`: %w", name, err)
	}
	return Requirements{From: name, Lines: withoutUnneeded(meta.Dependencies)}, nil
}

// airflowConstraints matches the address of the versions with which a release of Airflow was tested.
var airflowConstraints = regexp.MustCompile(`/apache/airflow/constraints-(\d+(?:\.\d+)*)`)
