package project

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"
)

// pythonVersion is the version of the runtime python.
const pythonVersion = "3.13"

// installed are the dependencies of a Python project.
type installed struct {
	files    map[string]string // paths by their names below site-packages
	compiled []Compiled
	pydantic string // its version, see pruned
	data     bool   // they need a package of dataPackages, whose files are missing
}

// install installs dependencies with the user's uv or pip, or takes them from the cache.
func install(ctx context.Context, req requirements, dir string, o Options) (installed, error) {
	cache, err := openCache(o.CacheDir)
	if err != nil {
		return installed{}, err
	}
	key, reusable := req.key(dir)
	final := filepath.Join(cache, key)
	if reusable && !o.Upgrade {
		if site, err := readInstalled(final); err == nil {
			now := time.Now()
			return site, os.Chtimes(final, now, now) // see forgetOld
		}
	}
	tool, err := findInstaller(ctx)
	if err != nil {
		return installed{}, fmt.Errorf("%s has dependencies: %w", req.from, err)
	}
	o.note("installing the dependencies in " + req.from + " with " + tool.name)
	tmp, err := os.MkdirTemp(cache, "tmp-")
	if err != nil {
		return installed{}, err
	}
	defer func() { _ = os.RemoveAll(tmp) }() // fails after a success, because the folder was renamed
	if err := tool.run(ctx, req, dir, filepath.Join(tmp, "site"), o.Upgrade); err != nil {
		return installed{}, err
	}
	if err := prune(tmp); err != nil {
		return installed{}, fmt.Errorf("prepare the dependencies: %w", err)
	}
	if err := os.RemoveAll(final); err != nil {
		return installed{}, err
	}
	if err := os.Rename(tmp, final); err != nil && !exists(final, compiledFile) { // or another push was faster
		return installed{}, err
	}
	return readInstalled(final)
}

// compiledFile says what prune has removed, beside the folder of the dependencies.
const compiledFile = "compiled.json"

func readInstalled(dir string) (site installed, err error) {
	text, err := os.ReadFile(filepath.Join(dir, compiledFile))
	if err != nil {
		return site, err
	}
	var p pruned
	if err := json.Unmarshal(text, &p); err != nil {
		return site, err
	}
	site.compiled, site.pydantic = p.Compiled, p.Pydantic
	all := len(site.compiled)
	site.compiled = slices.DeleteFunc(site.compiled, func(c Compiled) bool { return dataPackages[c.Name] != "" })
	site.data = len(site.compiled) < all
	c := collector{files: map[string]string{}, skip: func(string, bool) bool { return false }}
	err = c.add(filepath.Join(dir, "site"), "")
	site.files = c.files
	return site, err
}

// cacheAge is the time after which unused dependencies are deleted from the cache.
const cacheAge = 30 * 24 * time.Hour

// openCache returns the folder of installed dependencies.
func openCache(dir string) (string, error) {
	if dir == "" {
		base, err := os.UserCacheDir()
		if err != nil {
			base = os.TempDir()
		}
		dir = filepath.Join(base, "windrow", "python")
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return "", err
	}
	list, err := os.ReadDir(dir)
	if err != nil {
		return "", err
	}
	for _, e := range list {
		if info, err := e.Info(); err == nil && time.Since(info.ModTime()) > cacheAge {
			_ = os.RemoveAll(filepath.Join(dir, e.Name())) // the next push tries again
		}
	}
	return dir, nil
}

// key names the dependencies in the cache. Those with files of the project cannot be reused,
// because the files can change.
func (r *requirements) key(dir string) (key string, reusable bool) {
	h := sha256.New()
	fmt.Fprintln(h, 6, pythonVersion, constraints(), r.limits) // increase the number if prune changes
	reusable = true
	for _, line := range r.lines {
		fmt.Fprintln(h, line)
		if file, ok := strings.CutPrefix(line, "-c "); ok {
			text, err := readSmall(file)
			reusable = reusable && err == nil
			h.Write(text)
			continue
		}
		if strings.HasPrefix(line, "-e") || strings.HasPrefix(line, "--editable") || strings.Contains(line, "file:") || exists(dir, line) {
			reusable = false
		}
	}
	return hex.EncodeToString(h.Sum(nil))[:32], reusable
}

// installer is a program that installs Python packages.
type installer struct {
	name string
	args []string // the program with its first arguments
}

// findInstaller returns uv, or a pip that works.
func findInstaller(ctx context.Context) (installer, error) {
	if _, err := exec.LookPath("uv"); err == nil {
		return installer{"uv", []string{"uv", "pip"}}, nil
	}
	for _, args := range [][]string{{"python3", "-m", "pip"}, {"python", "-m", "pip"}, {"pip3"}, {"pip"}} {
		if exec.CommandContext(ctx, args[0], append(args[1:len(args):len(args)], "--version")...).Run() == nil {
			return installer{"pip", args}, nil
		}
	}
	return installer{}, errors.New("installing them needs uv or pip, and neither is in PATH. Install uv: https://docs.astral.sh/uv/")
}

// platforms lists the wheels that can be installed, the best first. Their compiled code is removed
// afterwards, so all users get the same files, whatever machine they have.
var platforms = []string{"manylinux_2_28_x86_64", "manylinux_2_17_x86_64", "manylinux2014_x86_64", "manylinux_2_12_x86_64",
	"manylinux2010_x86_64", "manylinux_2_5_x86_64", "manylinux1_x86_64", "any"}

// run installs packages into a folder. The working directory is dir, because requirements can name
// local folders.
func (i installer) run(ctx context.Context, req requirements, dir, target string, upgrade bool) error {
	file := target + ".txt"
	if err := os.WriteFile(file, []byte(strings.Join(req.lines, "\n")+"\n"), 0o600); err != nil {
		return err
	}
	fixed := target + ".constraints"
	if err := os.WriteFile(fixed, []byte(constraints()+strings.Join(req.limits, "\n")+"\n"), 0o600); err != nil {
		return err
	}
	args := []string{"install", "--target", target, "-r", file, "-c", fixed}
	if i.name == "uv" {
		args = append(args, "--python-version", pythonVersion, "--python-platform", "x86_64-manylinux_2_28", "--link-mode", "copy", "--no-progress")
		if upgrade {
			args = append(args, "--refresh")
		}
		return i.start(ctx, req, dir, args)
	}
	args = append(args, "--no-compile", "--quiet")
	wheels := append(slices.Clone(args), "--only-binary=:all:", "--python-version", pythonVersion, "--implementation", "cp")
	for _, p := range platforms {
		wheels = append(wheels, "--platform", p)
	}
	err := i.start(ctx, req, dir, wheels)
	var failed *installFailed
	if errors.As(err, &failed) && otherPython.MatchString(failed.output) {
		// pip compares with its own version, not with --python-version.
		err = i.start(ctx, req, dir, append(wheels, "--ignore-requires-python"))
	}
	if !errors.As(err, &failed) || ctx.Err() != nil || !strings.Contains(failed.output, "No matching distribution") {
		return err
	}
	// A package without wheels can only be installed for this machine.
	if err := os.RemoveAll(target); err != nil {
		return err
	}
	return i.start(ctx, req, dir, args)
}

// otherPython matches pip's message for one or more packages that need another version of Python.
var otherPython = regexp.MustCompile(`requires? a different Python`)

// start runs the installer with arguments.
func (i installer) start(ctx context.Context, req requirements, dir string, args []string) error {
	var out bytes.Buffer
	cmd := exec.CommandContext(ctx, i.args[0], append(slices.Clone(i.args[1:]), args...)...)
	cmd.Dir, cmd.Stdout, cmd.Stderr, cmd.WaitDelay = dir, &out, &out, time.Second
	cmd.Env = append(os.Environ(), "PIP_DISABLE_PIP_VERSION_CHECK=1", "PIP_ROOT_USER_ACTION=ignore", "NO_COLOR=1")
	err := cmd.Run()
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case err != nil:
		return &installFailed{req.from, i.name, requirementsFile.ReplaceAllString(strings.TrimSpace(out.String()), req.from)}
	}
	return nil
}

// requirementsFile matches the path of the file that run writes.
var requirementsFile = regexp.MustCompile(`\S*tmp-\d+/site\.txt`)

// installFailed reports that uv or pip has refused to install the dependencies.
type installFailed struct{ from, tool, output string }

func (e *installFailed) Error() string {
	text := fmt.Sprintf("%s cannot install the dependencies in %s:\n%s", e.tool, e.from, e.output)
	for name, version := range dataPackages { // order: the note is the same for each of them
		if strings.Contains(e.output, name+"=="+version) {
			return text + "\n" + dataNote() + ", so the dependencies must work with these versions"
		}
	}
	if strings.Contains(e.output, "pydantic<="+pydanticVersion) {
		return text + "\nthe Python of your nodes contains pydantic " + pydanticVersion + ", so the dependencies must work with this version"
	}
	return text
}
