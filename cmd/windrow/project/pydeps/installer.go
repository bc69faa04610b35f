package pydeps

import (
	"bytes"
	"cmp"
	"context"
	_ "embed"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/BurntSushi/toml"

	"github.com/windrow-dev/windrow/cmd/windrow/project/fileset"
	"github.com/windrow-dev/windrow/runtime/source/wheel"
)

// pythonVersion is the version of the runtime python.
const pythonVersion = "3.14.2"

// uvPlatform is uv's name for wheel.Platform.
const uvPlatform = "wasm32-pyemscripten_2026_0"

//go:embed run_pip.py
var pipScript string

// installer runs the user's uv or pip. No code of the project or of a package runs, except in a job with the target fromSource.
type installer struct {
	name    string // uv or pip
	program string
	project string // the folder in which relative paths start
	tmp     string // a folder for everything that it writes
	from    string // the file with the requirements, for messages
	refresh bool   // ask the index again
}

// find chooses a uv that knows the sandbox's platform, or a Python with pip.
func (i *installer) find(ctx context.Context) error {
	if help, err := exec.CommandContext(ctx, "uv", "pip", "install", "--help").Output(); err == nil && bytes.Contains(help, []byte(uvPlatform)) {
		i.name, i.program = "uv", "uv"
		return copyIndexSettings(i.project, i.tmp)
	}
	for _, program := range []string{"python3", "python"} {
		cmd := exec.CommandContext(ctx, program, "-c", "import pip")
		cmd.Dir = i.tmp // in the project, Python would import its pip.py
		if cmd.Run() == nil {
			i.name, i.program = "pip", program
			return nil
		}
	}
	return errors.New("installing them needs uv or pip, and PATH has no pip and no recent uv. Install uv: https://docs.astral.sh/uv/")
}

// uvSettings lists the settings of a project that uv receives. Some others would let it build packages, or start a program of the project.
var uvSettings = []string{"index", "index-url", "extra-index-url", "no-index", "index-strategy", "keyring-provider",
	"allow-insecure-host", "exclude-newer", "pip"}

// copyIndexSettings writes a uv.toml to a folder, with the indexes that uv would use in a project.
func copyIndexSettings(project, to string) error {
	settings, err := readIndexSettings(project)
	if root, _, _ := findWorkspace(project); err == nil && len(settings) == 0 && root != "" { // withLocalPackages reports its errors
		settings, err = readIndexSettings(root)
	}
	var text bytes.Buffer
	if len(settings) > 0 {
		err = toml.NewEncoder(&text).Encode(settings)
	}
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(to, "uv.toml"), text.Bytes(), 0o600)
}

// readIndexSettings returns the uvSettings of the nearest folder that configures uv.
func readIndexSettings(project string) (settings map[string]any, err error) {
	for dir := project; settings == nil && dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if text, err := fileset.ReadSmall(filepath.Join(dir, "uv.toml")); err == nil {
			if err := toml.Unmarshal(text, &settings); err != nil {
				return nil, fmt.Errorf("uv.toml: %w", err)
			}
		} else if p, err := ReadPyproject(dir); err == nil {
			settings = p.Tool.UV
		}
	}
	pip, _ := settings["pip"].(map[string]any)
	for _, table := range []map[string]any{settings, pip} {
		maps.DeleteFunc(table, func(name string, _ any) bool { return !slices.Contains(uvSettings, name) })
	}
	return settings, nil
}

// target says which files of a package a job installs.
type target int

const (
	// forLinux installs wheels for Linux on x86-64, whatever machine the user has. Markers are those of Linux, too, because
	// those of Emscripten would choose packages for browsers.
	forLinux target = iota
	// forSandbox installs wheels for wheel.Platform, and pure ones.
	forSandbox
	// fromSource builds a package without a compiler, and so runs its code.
	fromSource
)

// job is one installation.
type job struct {
	lines, limits []string // see requirements
	target        target
	python        string // the default is pythonVersion
	alone         bool   // without dependencies
	verbose       bool   // pip names the files that it skips
}

// arguments returns the installer's command line for a job that writes to dir.
func (i *installer) arguments(j job, dir string) []string {
	args := []string{"install", "--target", filepath.Join(dir, "site"), "-r", filepath.Join(dir, "requirements.txt")}
	if len(j.limits) > 0 { // uv warns of an empty file
		args = append(args, "-c", filepath.Join(dir, "limits.txt"))
	}
	if j.alone {
		args = append(args, "--no-deps")
	}
	accepted := "sources"
	if j.target != fromSource {
		accepted, args = "wheels", append(args, "--only-binary=:all:", "--python-version", cmp.Or(j.python, pythonVersion))
	}
	if i.name == "uv" {
		// Without --system and --python, uv would start the Python in the project's .venv.
		args = append(args, "--project", i.tmp, "--system", "--python", ">=3.8", "--link-mode", "hardlink", "--no-progress")
		if j.target != fromSource {
			args = append(args, "--python-platform", map[target]string{forLinux: "x86_64-manylinux_2_28", forSandbox: uvPlatform}[j.target])
		}
		if i.refresh {
			args = append(args, "--refresh")
		}
		return append([]string{"pip"}, args...)
	}
	switch j.target {
	case forLinux: // pip adds the older names of the last one
		args = append(args, "--implementation=cp", "--platform=manylinux_2_28_x86_64", "--platform=manylinux_2_27_x86_64", "--platform=manylinux_2_24_x86_64",
			"--platform=manylinux_2_17_x86_64", "--platform=manylinux_2_12_x86_64", "--platform=manylinux_2_5_x86_64", "--platform=manylinux2014_x86_64")
	case forSandbox:
		args = append(args, "--implementation=cp", "--platform="+wheel.Platform)
	case fromSource:
		args = append(args, "--ignore-requires-python")
	}
	verbosity := "--quiet"
	if j.verbose {
		verbosity = "-vv"
	}
	return slices.Concat([]string{"-c", pipScript, i.project, pythonVersion, accepted}, args, []string{"--no-compile", verbosity})
}

// withNames names the package wherever pip has named only its line, which is not a line of the user's file.
func (j job) withNames(output, dir string) string {
	for n, line := range j.lines {
		if name := NameOf(line); name != "" {
			output = strings.ReplaceAll(output, fmt.Sprintf("-r %s (line %d)", filepath.Join(dir, "requirements.txt"), n+1), name)
		}
	}
	return output
}

// run installs packages into a new folder, and returns them by their names.
func (i *installer) run(ctx context.Context, j job) (map[string]*distribution, error) {
	for _, line := range slices.Concat(j.lines, j.limits) {
		if !plainLine.MatchString(strings.Trim(line, " ")) {
			return nil, fmt.Errorf("%s: the line %q is not supported: write one requirement or one option of an index in each line", i.from, line)
		}
	}
	dir, err := os.MkdirTemp(i.tmp, "job-")
	if err != nil {
		return nil, err
	}
	for name, lines := range map[string][]string{"requirements.txt": j.lines, "limits.txt": j.limits} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(strings.Join(lines, "\n")+"\n"), 0o600); err != nil {
			return nil, err
		}
	}
	var out bytes.Buffer
	cmd := exec.CommandContext(ctx, i.program, i.arguments(j, dir)...)
	cmd.Dir = i.tmp
	cmd.Stdout = &out
	cmd.Stderr = &out
	cmd.WaitDelay = time.Second
	if i.name == "uv" {
		cmd.Dir = i.project
	}
	cmd.Env = append(os.Environ(), "PIP_DISABLE_PIP_VERSION_CHECK=1", "PIP_ROOT_USER_ACTION=ignore", "NO_COLOR=1", "UV_NO_WRAP=1",
		"CC=false", "CXX=false", "RUSTC=false") // nothing is compiled for this machine
	err = cmd.Run()
	switch {
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case err != nil:
		return nil, &installFailed{i.from, i.name, requirementsFile.ReplaceAllString(strings.TrimSpace(j.withNames(out.String(), dir)), i.from)}
	}
	return readDistributions(filepath.Join(dir, "site"))
}

// fetch installs one package without its dependencies. It returns nil if nothing satisfies the requirement.
func (i *installer) fetch(ctx context.Context, j job) (*distribution, error) {
	j.alone = true
	found, err := i.run(ctx, j)
	for _, d := range found {
		return d, nil
	}
	if unsatisfied(err) != "" {
		err = nil
	}
	return nil, err
}

// requirementsFile matches the path of the file that run writes.
var requirementsFile = regexp.MustCompile(`\S*job-\d+[/\\]requirements\.txt`)

// installFailed reports that uv or pip has refused to install the dependencies.
type installFailed struct{ from, tool, output string }

func (e *installFailed) Error() string {
	return fmt.Sprintf("%s cannot install the dependencies in %s:\n%s", e.tool, e.from, e.output)
}

var (
	noSolution = regexp.MustCompile(`No solution found|No matching distribution|ResolutionImpossible`)
	noIndex    = regexp.MustCompile(`Retrying \(|Could not fetch URL`) // pip then continues as if the index were empty
	// noWheel matches the messages of pip and uv about a package without a fitting wheel: its name and its versions.
	noWheel = regexp.MustCompile(`No matching distribution found for ([\w.-]+)(?:\[\S*\])?([^\s;]*)` +
		`|([\w.-]+)(?:\[\S*\])?(?:\{[^}]*\})?([<>=!~]\S*)? ha(?:s|ve) no (?:usable )?wheels`)
)

// unsatisfied returns the installer's output if it has found no versions that satisfy the requirements, and "" for other errors.
func unsatisfied(err error) string {
	if failed, ok := errors.AsType[*installFailed](err); ok && noSolution.MatchString(failed.output) && !noIndex.MatchString(failed.output) {
		return failed.output
	}
	return ""
}

// withoutWheel returns a new package for which an installation has found no wheel, or "". It prefers one that needs no other,
// because the installer also names the old versions of packages whose wheels need that one.
func withoutWheel(err error, tried map[string]bool) (name, specifier string) {
	output := unsatisfied(err)
	needsOther := func(name string) bool {
		return regexp.MustCompile(` ` + regexp.QuoteMeta(name) + `(?:[<>=!~\[]\S*)? depends? on`).MatchString(output)
	}
	for _, m := range noWheel.FindAllStringSubmatch(output, -1) {
		if found := wheel.NormalName(m[1] + m[3]); !tried[found] && (name == "" || needsOther(name) && !needsOther(found)) {
			name, specifier = found, m[2]+m[4]
		}
	}
	return name, specifier
}

// exists reports whether the index has any file for a requirement without a wheel. Unlike uv, pip has the same message for a wrong name.
func (i *installer) exists(ctx context.Context, options []string, name, version string) bool {
	if i.name == "uv" {
		return true
	}
	_, err := i.run(ctx, job{lines: append(options, name+"==0.0.0.0.1"), target: forSandbox, alone: true, verbose: true})
	pattern := `\d`
	if version != "" {
		pattern = regexp.QuoteMeta(version) + `(?:\.0)*(?:\.tar|\.zip|-)`
	}
	file := regexp.MustCompile(`(?i)/` + strings.ReplaceAll(name, "-", "[-_.]") + "-" + pattern)
	return file.MatchString(unsatisfied(err))
}
