package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/sdk/python"
)

// inventoryScript is the file of the Python SDK that lists what a Celery application has.
const inventoryScript = "windrow/_checks/_inventory.py"

// inventory lists what an application has in the sandbox.
type inventory struct {
	// Items has its tasks, signal receivers and so on, by their kind.
	Items map[string][]string `json:"items"`
	// Modules lists what its tasks import when they run.
	Modules []string `json:"modules"`
	env     map[string]string
}

// comparison says which items of a kind an application has in a worker and in the sandbox.
type comparison struct {
	Kind        string   `json:"kind"`
	Same        int      `json:"same"`
	OnlyWorker  []string `json:"only_worker,omitempty"`
	OnlySandbox []string `json:"only_sandbox,omitempty"`
}

func (c *comparison) differs() bool { return len(c.OnlyWorker)+len(c.OnlySandbox) > 0 }

// workerPython returns the Python of the active virtual environment, of the project's own, or of the system.
func workerPython(dir string) string {
	for _, env := range []string{os.Getenv("VIRTUAL_ENV"), filepath.Join(dir, ".venv"), filepath.Join(dir, "venv")} {
		if env != "" && holds(env, "pyvenv.cfg") {
			return filepath.Join(env, "bin", "python")
		}
	}
	return "python3"
}

// compare loads an application as a worker does, with a Python of this machine. The variables of the module add to those of this process.
func (s *inventory) compare(ctx context.Context, program, dir, entry string) (list []comparison, err error) {
	script, err := python.Files.ReadFile(inventoryScript)
	if err != nil {
		return nil, err
	}
	tmp, err := os.MkdirTemp("", "windrow-compare")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(tmp)) }()
	if strings.ContainsRune(program, filepath.Separator) { // it starts in another folder
		if program, err = filepath.Abs(program); err != nil {
			return nil, err
		}
	}
	result := filepath.Join(tmp, "inventory.json")
	cmd := exec.CommandContext(ctx, program, append([]string{"-c", string(script), entry, result}, s.Modules...)...)
	for name, value := range s.env { // order: each name appears once
		cmd.Env = append(cmd.Env, name+"="+value)
	}
	cmd.Dir, cmd.Env = dir, append(cmd.Env, os.Environ()...)
	cmd.Env = slices.DeleteFunc(cmd.Env, func(entry string) bool { return strings.HasPrefix(entry, "CELERY_LOADER=windrow") })
	if out, err := cmd.CombinedOutput(); err != nil {
		lines := strings.Split(string(bytes.TrimSpace(out)), "\n")
		return nil, usagef("%s cannot load %s (%w): name the Python of your workers with --python\n%s", program, entry, err,
			strings.Join(lines[max(len(lines)-10, 0):], "\n"))
	}
	var worker map[string][]string
	text, err := os.ReadFile(result)
	if err = cmp.Or(err, json.Unmarshal(text, &worker)); err != nil {
		return nil, fmt.Errorf("read what %s has loaded: %w", program, err)
	}
	for _, kind := range slices.Sorted(maps.Keys(worker)) {
		missing := without(worker[kind], s.Items[kind])
		list = append(list, comparison{kind, len(worker[kind]) - len(missing), missing, without(s.Items[kind], worker[kind])})
	}
	return list, nil
}

func without(items, others []string) []string {
	return slices.DeleteFunc(slices.Clone(items), func(item string) bool { return slices.Contains(others, item) })
}

// comparisonLines returns the comparison for people.
func comparisonLines(list []comparison) (lines []string) {
	for _, c := range list {
		if !c.differs() {
			lines = append(lines, fmt.Sprintf("%s: the same (%d)", c.Kind, c.Same))
			continue
		}
		lines = append(lines, fmt.Sprintf("%s: %d are the same", c.Kind, c.Same))
		for _, item := range c.OnlyWorker {
			lines = append(lines, "  only in a worker: "+item)
		}
		for _, item := range c.OnlySandbox {
			lines = append(lines, "  only in Windrow:  "+item)
		}
	}
	return lines
}
