package main

import (
	"fmt"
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
windrow push.`,
		Example: "  windrow import celery proj.celery:app\n  windrow import airflow dags/",
	})
	cmd.AddCommand(
		a.importKind("celery", "APPLICATION", "Check a Celery application", "windrow import celery proj.celery:app",
			`Check a Celery application, which is named as for "celery -A".`),
		a.importKind("airflow", "PATH", "Check Airflow's DAG files", "windrow import airflow dags/",
			"Check a folder with Airflow's DAG files, or one of them."),
	)
	return cmd
}

func (a *app) importKind(kind, argument, short, example, long string) *cobra.Command {
	cmd := &cobra.Command{
		Use:     kind + " " + argument,
		Short:   short,
		Long:    long,
		Example: "  " + example,
		Args:    want(1, 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if _, entry := celeryApp(args[0]); kind == "celery" && entry == "" {
				return usagef("%q does not name a Celery application: write proj.celery:app, as for `celery -A`", args[0])
			}
			report, err := a.readProject(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			if a.json() {
				return a.printJSON(report)
			}
			_, err = fmt.Fprint(a.out, cleanLines(report.text(args[0])))
			return err
		},
	}
	a.packages.add(cmd)
	return cmd
}

// text returns the report for people.
func (r *projectReport) text(path string) string {
	var ready, change []string
	for _, p := range r.Parts {
		line := fmt.Sprintf("%s %s", p.Kind, p.Name)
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
	if len(r.Faults) > 0 { // in files that they share
		asIs = "These run once the faults below are corrected:"
	}
	section(&b, asIs, ready)
	section(&b, "Change these first:", append(change, r.Faults...))
	section(&b, "These lines behave differently:", r.Warnings)
	section(&b, "Create these connections, unless they exist:", r.connections())
	if len(change)+len(r.Faults) == 0 {
		section(&b, "Upload the project:", []string{"windrow push " + path})
	}
	return b.String()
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
