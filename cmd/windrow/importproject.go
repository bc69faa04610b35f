package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"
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

func importCommand(a *app) *cobra.Command {
	cmd := group(&cobra.Command{
		Use:   "import",
		Short: "Check what of a Celery or Airflow project runs as it is",
		Long: `Read a project for Celery or Airflow, and print what runs in Windrow as it is, what must
change, and where. This needs no node and changes nothing. Upload the project with
windrow push. The exit code is 1 if something must change.`,
		Example: "  windrow import celery proj.celery:app\n  windrow import airflow dags/",
	})
	cmd.AddCommand(
		a.importKind("celery", "APPLICATION", "Check a Celery application", "windrow import celery proj.celery:app",
			`Check a Celery application, which is named as for "celery -A". Its code runs only in a
sandbox, unless you add --compare. That also loads it as a worker does, in your own Python,
and prints the differences in tasks, signal receivers, translations, time zones and
periodic tasks.`),
		a.importKind("airflow", "PATH", "Check Airflow's DAG files", "windrow import airflow dags/",
			`Check a folder with Airflow's DAG files, or one of them, with the checks of an upload. If a
node is reachable, it does this as a dry run, with its variables, connections and pools.`),
	)
	return cmd
}

func (a *app) importKind(kind, argument, short, example, long string) *cobra.Command {
	var compare bool
	var program string
	cmd := &cobra.Command{
		Use:     kind + " " + argument,
		Short:   short,
		Long:    long,
		Example: "  " + example,
		Args:    want(1, 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			dir, entry := celeryApp(args[0])
			if kind == "celery" && entry == "" {
				return usagef("%q does not name a Celery application: write proj.celery:app, as for `celery -A`", args[0])
			}
			if compare {
				program = cmp.Or(program, workerPython(dir))
				a.note("--compare runs the code of the project on this machine, with your rights, in " + program)
			}
			read := a.readProject
			if kind == "airflow" {
				read = func(ctx context.Context, path string) (*projectReport, error) { return readDAGs(ctx, a, path) }
			}
			report, err := read(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			var failed error
			if compare && report.inventory != nil {
				report.Comparison, failed = report.inventory.compare(cmd.Context(), program, dir, entry)
			}
			if a.json() {
				err = a.printJSON(report)
			} else {
				_, err = fmt.Fprint(a.out, cleanLines(report.text(args[0])))
			}
			return cmp.Or(err, failed, report.verdict())
		},
	}
	if kind == "celery" {
		cmd.Flags().BoolVar(&compare, "compare", false, "also load the project in your own Python, and print the differences")
		cmd.Flags().StringVar(&program, "python", "", "`PATH` of the Python for --compare (default that of the virtual environment)")
	}
	a.packages.add(cmd)
	return cmd
}

// verdict returns an error if something must change.
func (r *projectReport) verdict() error {
	switch {
	case len(r.Faults) > 0, slices.ContainsFunc(r.Parts, func(p projectPart) bool { return len(p.Faults) > 0 }):
		return failCheck(errors.New("the project needs changes"))
	case slices.ContainsFunc(r.Comparison, func(c comparison) bool { return c.differs() }):
		return failCheck(errors.New("the project loads differently than in a worker"))
	}
	return nil
}

// text returns the report for people.
func (r *projectReport) text(path string) string {
	var ready []string
	change := r.taskFaults()
	for _, p := range r.Parts {
		line := fmt.Sprintf("%s %s", p.Kind, p.Name)
		if len(p.Faults) > 0 && p.Kind == "task" {
			continue
		}
		if len(p.Faults) > 0 {
			change = append(change, append([]string{line}, indentLines(p.Faults)...)...)
			continue
		}
		if p.Place != "" {
			line += "  " + p.Place
		}
		ready = append(ready, line)
	}
	var b strings.Builder
	asIs := "These run as they are:"
	switch {
	case len(r.Faults) > 0: // in files that they share
		asIs = "These need the changes below that concern the whole project:"
	case r.inventory != nil: // reading the code cannot prove more
		asIs = "No obstacles were found for these:"
	}
	section(&b, asIs, ready)
	section(&b, "Change these first:", append(change, strings.FieldsFunc(strings.Join(r.Faults, "\n"), func(c rune) bool { return c == '\n' })...))
	section(&b, "These lines behave differently:", r.Warnings)
	section(&b, "Create these connections, unless they exist:", r.connections())
	section(&b, "Compared with a worker:", comparisonLines(r.Comparison))
	if r.verdict() == nil {
		section(&b, "Upload the project:", []string{"windrow push " + path})
	}
	return b.String()
}

// taskFaults returns each fault of tasks once, with the tasks that can reach it.
func (r *projectReport) taskFaults() (lines []string) {
	tasks := map[string][]string{}
	for _, p := range r.Parts {
		for _, fault := range p.Faults {
			if p.Kind == "task" {
				tasks[fault] = append(tasks[fault], "  can stop task "+p.Name)
			}
		}
	}
	for _, fault := range slices.Sorted(maps.Keys(tasks)) {
		lines = append(append(lines, fault), tasks[fault]...)
	}
	return lines
}

func indentLines(lines []string) []string {
	out := make([]string, len(lines))
	for i, line := range lines {
		out[i] = "  " + line
	}
	return out
}

// section adds a heading with lines below it, if there are any.
func section(b *strings.Builder, heading string, lines []string) {
	if len(lines) == 0 {
		return
	}
	if b.Len() > 0 {
		b.WriteString("\n")
	}
	b.WriteString(heading + "\n" + strings.Join(indentLines(lines), "\n") + "\n")
}
