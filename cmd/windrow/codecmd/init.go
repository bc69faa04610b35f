package codecmd

import (
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/terminal"
	windrow "github.com/windrow-dev/windrow/sdk"
	javascript "github.com/windrow-dev/windrow/sdk/javascript/tasks"
	"github.com/windrow-dev/windrow/sdk/wit"
)

// templates contains the files of new projects by language. Their names end
// with .txt, so that the Go toolchain does not compile them as a part of this
// program.
//
//go:embed template
var templates embed.FS

// sdkFolder is the folder in a project for the source of the SDK.
const sdkFolder = "windrow-sdk"

// InitCommand returns the command "init".
func (g *Group) InitCommand() *cobra.Command {
	var lang string
	cmd := &cobra.Command{
		Use:   "init NAME",
		Short: "Create a new module project",
		Long: `Create a folder NAME with a task module. The templates for Python, TypeScript, JavaScript,
Go and Rust have two tasks and their tests. Those for TypeScript, JavaScript and Go include
a copy of the SDK.

The C template is one program without an SDK, and a script that builds it with clang. NAME
can be a path; its last part is the module's name. The folder must be new or empty.`,
		Example: "  windrow init hello\n  windrow init jobs/mail --lang go\n  windrow init counter --lang c",
		Args:    cli.ArgCount(1, 1),
		RunE: func(_ *cobra.Command, args []string) error {
			next, ok := firstSteps[lang]
			if !ok {
				return cli.Usagef("--lang %s: use python, typescript, javascript, go, rust or c. "+
					"For other languages, any program that is built for wasm32-wasip1 is a module: see docs/guides/modules.md", lang)
			}
			dir := filepath.Clean(args[0])
			name := filepath.Base(dir)
			if !cli.ModuleNamePattern.MatchString(name) {
				return cli.Usagef("%q is not a valid module name. %s", name, cli.ModuleNameRule)
			}
			if err := writeProject(dir, name, lang); err != nil {
				return err
			}
			if g.app.JSON() {
				return g.app.PrintJSON(map[string]string{"name": name, "folder": dir, "lang": lang})
			}
			_, err := fmt.Fprintf(g.app.Out, "created module project %s. Next:\n  cd %s\n%s", terminal.Clean(dir), terminal.Clean(dir), next)
			return err
		},
	}
	cmd.Flags().StringVar(&lang, "lang", "python", "`LANGUAGE` of the module: python, typescript, javascript, go, rust or c")
	cli.Complete(cmd, "lang", "python", "typescript", "javascript", "go", "rust", "c")
	return cmd
}

// firstSteps lists the first commands in a new project by language.
var firstSteps = map[string]string{
	"python":     "  python3 -m unittest\n  windrow dev --task greet --input '{\"name\": \"you\"}'\n",
	"typescript": "  npm install && npm test\n  windrow push .\n  windrow dev --task greet --input '{\"name\": \"you\"}'\n",
	"javascript": "  npm install && npm test\n  windrow push .\n  windrow dev --task greet --input '{\"name\": \"you\"}'\n",
	"go":         "  go test .\n  windrow dev --task greet --input '{\"name\": \"you\"}'\n",
	"rust":       "  rustup target add wasm32-wasip2\n  cargo test\n  windrow dev --task greet --input '{\"name\": \"you\"}'\n",
	"c":          "  ./build.sh\n  windrow dev --task main --raw 'one two three'\n",
}

// writeProject creates the project's folder completely, or leaves nothing
// behind.
func writeProject(dir, name, lang string) (err error) {
	there, err := os.ReadDir(dir)
	switch {
	case err == nil && len(there) > 0:
		return cli.Usagef("%s is not empty: choose another name, or delete it", dir)
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		return cli.AsUsage(err)
	}
	if err := os.MkdirAll(filepath.Dir(dir), 0o777); err != nil {
		return cli.AsUsage(err)
	}
	tmp, err := os.MkdirTemp(filepath.Dir(dir), "."+name+"-")
	if err != nil {
		return cli.AsUsage(err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(tmp)) }()
	files, err := projectFiles(name, lang)
	if err != nil {
		return err
	}
	if lang == "go" && inGoWorkspace(dir) { // it does not list the new module, so Go would refuse to build it
		files["go.work"] = fmt.Appendf(nil, "%s\n\nuse .\n", goVersionLine.Find(files["go.mod"]))
	}
	for file, text := range files {
		to := filepath.Join(tmp, filepath.FromSlash(file))
		if err := os.MkdirAll(filepath.Dir(to), 0o777); err != nil {
			return cli.AsUsage(err)
		}
		mode := fs.FileMode(0o666)
		if path.Ext(file) == ".sh" {
			mode = 0o777
		}
		if err := os.WriteFile(to, text, mode); err != nil {
			return cli.AsUsage(err)
		}
	}
	if err := os.Chmod(tmp, 0o755); err != nil {
		return cli.AsUsage(err)
	}
	// Remove replaces an empty folder, but fails if files have been added in
	// the meantime.
	if err := os.Remove(dir); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return cli.AsUsage(err)
	}
	if err := os.Rename(tmp, dir); err != nil {
		return cli.AsUsage(err)
	}
	return nil
}

var goVersionLine = regexp.MustCompile(`(?m)^go \S+`)

// inGoWorkspace reports whether a folder above dir has a go.work, as a clone of Windrow does.
func inGoWorkspace(dir string) bool {
	dir, err := filepath.Abs(dir)
	for err == nil && dir != filepath.Dir(dir) {
		dir = filepath.Dir(dir)
		if _, err := os.Stat(filepath.Join(dir, "go.work")); err == nil {
			return true
		}
	}
	return false
}

// projectFiles returns the files of a new project by path.
func projectFiles(name, lang string) (map[string][]byte, error) {
	files := map[string][]byte{}
	from := path.Join("template", lang)
	err := fs.WalkDir(templates, from, func(file string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		to := strings.TrimSuffix(strings.TrimPrefix(file, from+"/"), ".txt")
		if to == "gitignore" {
			to = ".gitignore"
		}
		text, err := templates.ReadFile(file)
		files[to] = []byte(strings.ReplaceAll(string(text), "PROJECT", name))
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("read the template: %w", err)
	}
	switch lang {
	case "go":
		err = addSDK(files, sdkFolder, windrow.GuestSource())
	case "rust":
		files["wit/deps/windrow/task.wit"] = []byte(wit.Task)
	case "javascript", "typescript":
		err = addSDK(files, "", javascript.Files)
	}
	return files, err
}

// addSDK adds the source of an SDK to a project, without its tests.
func addSDK(files map[string][]byte, folder string, sdk fs.FS) error {
	err := fs.WalkDir(sdk, ".", func(file string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() || strings.HasSuffix(file, "_test.go") || strings.Contains(file, "testdata/") {
			return err
		}
		files[path.Join(folder, file)], err = fs.ReadFile(sdk, file)
		return err
	})
	if err != nil {
		return fmt.Errorf("read the SDK's source: %w", err)
	}
	return nil
}
