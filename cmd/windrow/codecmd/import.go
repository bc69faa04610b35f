package codecmd

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/loader"
	"github.com/windrow-dev/windrow/cmd/windrow/project"
	"github.com/windrow-dev/windrow/cmd/windrow/terminal"
	"github.com/windrow-dev/windrow/sdk/python"
)

// projectReport says what of a project for Celery or Airflow runs in Windrow.
type projectReport struct {
	Parts []projectPart `json:"parts"`
	// Faults lists what must change and belongs to no part, each with file and line.
	Faults []string `json:"faults"`
	// Warnings lists lines that behave differently in a sandbox.
	Warnings []string `json:"warnings"`
	// Connections lists other names to which the tasks connect.
	Connections []string `json:"connections"`
	// Services lists the databases and other systems in the code.
	Services []projectService `json:"services"`
	// Hosts lists the hosts of fixed URLs that the tasks probably request.
	Hosts []string `json:"hosts,omitempty"`
	// Comparison is the result of --compare.
	Comparison []comparison `json:"comparison,omitempty"`

	inventory *inventory // nil unless a Celery application has loaded
}

// projectPart is a task, a DAG or a schedule of a project.
type projectPart struct {
	Kind   string   `json:"kind"`
	Name   string   `json:"name"`
	Place  string   `json:"place,omitempty"` // file and line
	Faults []string `json:"faults"`          // what must change, each with file and line
}

// refusalReport returns the report about a project whose upload fails, with the text that a push prints.
func refusalReport(refused *loader.LoadError) *projectReport {
	title, next := refused.Lines()
	return &projectReport{Faults: []string{strings.Join(append([]string{title}, next...), "\n")}}
}

// checkedName returns the module name with which a project is checked.
func checkedName(path string) string {
	if name := loader.ModuleName(path); cli.ModuleNamePattern.MatchString(name) {
		return name
	}
	return "project" // the upload needs --name
}

// localPaths replaces the names of files by their paths on this machine.
func (r *projectReport) localPaths(local func(string) string) {
	replace := func(lines []string) {
		for i, line := range lines {
			lines[i] = local(line)
		}
	}
	for i := range r.Parts {
		p := &r.Parts[i]
		if p.Kind == "file" {
			p.Name = local(p.Name)
		}
		p.Place = local(p.Place)
		replace(p.Faults)
	}
	for i := range r.Services {
		r.Services[i].Place = local(r.Services[i].Place)
	}
	replace(r.Faults)
	replace(r.Warnings)
}

// ImportCommand returns the command "import".
func (g *Group) ImportCommand() *cobra.Command {
	cmd := cli.Parent(&cobra.Command{
		Use:   "import",
		Short: "Check whether a Celery or Airflow project is compatible",
		Long: `Check a Celery or Airflow project, and report what works unchanged on Windrow and what you
need to change. You do not need a node, and nothing is uploaded until you run "windrow
push". The exit code is 1 if that upload would fail.`,
		Example: "  windrow import celery proj.celery:app\n  windrow import airflow dags/",
	})
	cmd.AddCommand(
		g.importKind("celery", "APPLICATION", "Check a Celery application", "windrow import celery proj.celery:app",
			`Check a Celery application, named as you would for "celery -A". Its code runs only in a
sandbox, unless you add --compare. That also loads it as a worker does, in your own Python,
and prints the differences in tasks, signal receivers, translations, time zones and
periodic tasks.`),
		g.importKind("airflow", "PATH", "Check Airflow's DAG files", "windrow import airflow dags/",
			`Check an Airflow DAG file, or a folder of them, in the same way as an upload. `+
				`If a node is reachable, the check is a dry run on that node, with its variables, connections and pools.`),
	)
	return cmd
}

func (g *Group) importKind(kind, argument, short, example, long string) *cobra.Command {
	var compare bool
	var program string
	cmd := &cobra.Command{
		Use:     kind + " " + argument,
		Short:   short,
		Long:    long,
		Example: "  " + example,
		Args:    cli.ArgCount(1, 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			dir, entry := project.CeleryApp(args[0])
			if kind == "celery" && entry == "" {
				return cli.Usagef("%q does not name a Celery application: write its module and variable, as in proj.celery:app", args[0])
			}
			if compare {
				program = cmp.Or(program, workerPython(dir))
				g.app.Note("--compare runs the code of the project on this machine, with your permissions, in " + program)
			}
			read := g.readApplication
			if kind == "airflow" {
				read = g.readDAGs
			}
			report, err := read(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			var failed error
			if compare && report.inventory != nil {
				report.Comparison, failed = report.inventory.compare(cmd.Context(), program, dir, entry)
			}
			if g.app.JSON() {
				err = g.app.PrintJSON(report)
			} else {
				_, err = fmt.Fprint(g.app.Out, terminal.CleanLines(report.text(args[0])))
			}
			return cmp.Or(err, failed, report.verdict())
		},
	}
	if kind == "celery" {
		cmd.Flags().BoolVar(&compare, "compare", false, "also load the project in your own Python, and print the differences")
		cmd.Flags().StringVar(&program, "python", "", "`PATH` of the Python for --compare (default: the virtual environment's)")
	}
	g.app.Packages.Add(cmd)
	return cmd
}

// verdict returns an error if something must change.
func (r *projectReport) verdict() error {
	switch {
	case len(r.Faults) > 0, slices.ContainsFunc(r.Parts, func(p projectPart) bool { return len(p.Faults) > 0 }):
		return cli.FailCheck(errors.New("the project needs changes"))
	case slices.ContainsFunc(r.Comparison, func(c comparison) bool { return c.differs() }):
		return cli.FailCheck(errors.New("the project loads differently in the sandbox than in a Celery worker"))
	}
	return nil
}

// text returns the report for people.
func (r *projectReport) text(path string) string {
	var ready, change []string
	for _, p := range r.Parts {
		line := fmt.Sprintf("%s %s", p.Kind, p.Name)
		if len(p.Faults) > 0 {
			change = append(change, append([]string{line}, terminal.IndentLines(p.Faults)...)...)
			continue
		}
		if p.Place != "" {
			line += "  " + p.Place
		}
		ready = append(ready, line)
	}
	var b strings.Builder
	asIs := "These run as they are:"
	if r.inventory != nil { // reading the code cannot prove that they run
		asIs = "A push would upload these:"
	}
	section(&b, asIs, ready)
	section(&b, "Change these first:", append(change, strings.FieldsFunc(strings.Join(r.Faults, "\n"), func(c rune) bool { return c == '\n' })...))
	section(&b, "These lines behave differently:", r.Warnings)
	section(&b, "Create these connections, unless they exist:", r.connections())
	section(&b, "If the tasks call these hosts, list them as network in [tool.windrow], and allow them in the namespace:", r.Hosts)
	section(&b, "Compared with a worker:", comparisonLines(r.Comparison))
	if r.verdict() == nil {
		section(&b, "Upload the project:", []string{"windrow push " + path})
	}
	return b.String()
}

// section adds a heading with lines below it, if there are any.
func section(b *strings.Builder, heading string, lines []string) {
	if len(lines) == 0 {
		return
	}
	if b.Len() > 0 {
		b.WriteString("\n")
	}
	b.WriteString(heading + "\n" + strings.Join(terminal.IndentLines(lines), "\n") + "\n")
}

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
		if env != "" && loader.HasFile(env, "pyvenv.cfg") {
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
		return nil, cli.Usagef("%s cannot load %s (%w): name the Python of your workers with --python\n%s", program, entry, err,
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

// projectService is a database or another system to which the code of a project connects.
type projectService struct {
	Type     string `json:"type,omitempty"` // as for connections, or "" if the code does not say it
	Host     string `json:"host,omitempty"`
	Port     string `json:"port,omitempty"`
	Login    string `json:"login,omitempty"`
	Database string `json:"database,omitempty"`
	Place    string `json:"place"` // file and line
	// Variable is the environment variable with the address, if the code has none.
	Variable string `json:"variable,omitempty"`
	// Scheme is http for systems without TLS, or "" for the usual scheme of the type.
	Scheme string `json:"scheme,omitempty"`
}

// connections returns the commands that create the connections of a project, each with the place
// that needs it.
func (r *projectReport) connections() (lines []string) {
	taken := map[string]bool{}
	for i := range r.Services {
		s := &r.Services[i]
		name := s.name()
		if taken[name] && s.Database != "" {
			name += "-" + s.Database
		}
		taken[name] = true
		place := "  for " + s.Place
		if s.Host == "" && s.Variable != "" {
			place += ", with the host in " + s.Variable + ": set that variable in pyproject.toml, under [tool.windrow.env]"
		}
		lines = append(lines, "windrow connection set "+name+" "+s.url(), place)
	}
	for _, name := range r.Connections {
		address := "URL"
		if name == "aws" { // for Django's storages and mail
			address = "--type aws --login ACCESS_KEY --ask-password"
		}
		if net.ParseIP(name) != nil || strings.Contains(name, ".") { // a host, for which any name will do
			name, address = "NAME", "SCHEME://"+name+":PORT"
		}
		lines = append(lines, "windrow connection set "+name+" "+address)
	}
	return lines
}

// name returns a name for the connection. The tasks use the host, so it can be anything.
func (s *projectService) name() string {
	label, _, _ := strings.Cut(s.Host, ".")
	switch {
	case label != "" && net.ParseIP(s.Host) == nil:
		return label
	case s.Type == "redis":
		return s.Type
	}
	return cmp.Or(s.Database, strings.ToLower(s.Variable), s.Type)
}

// schemes has the schemes of URLs that differ from the type of the connection.
var schemes = map[string]string{"postgres": "postgresql", "http": "https"}

// url returns the URL of the connection, and a flag that asks for the password, which the report
// does not contain.
func (s *projectService) url() string {
	if s.Host == "" {
		return "URL"
	}
	u := url.URL{Scheme: cmp.Or(s.Scheme, schemes[s.Type], s.Type), Host: s.Host}
	if s.Port != "" {
		u.Host = net.JoinHostPort(s.Host, s.Port)
	}
	if s.Database != "" {
		u.Path = "/" + s.Database
	}
	if s.Login == "" {
		return u.String()
	}
	u.User = url.User(s.Login)
	return u.String() + " --ask-password"
}
