package main

import (
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func doctorCommand(a *app) *cobra.Command {
	return &cobra.Command{
		Use:   "doctor",
		Short: "Find out what is wrong with the cluster, and what to do",
		Long: `Examine all nodes of the cluster: their clocks, disks, limits, certificates, versions,
secrets and sandboxes. The command says what is wrong and what to do about it. The exit
code is 1 if there is an error, and 0 if there are only warnings.`,
		Example: "  windrow cluster doctor\n  windrow cluster doctor -o json",
		Args:    want(0, 0),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, _ []string) error {
			d, err := c.Cluster.Diagnose(cmd.Context())
			if err != nil {
				return err
			}
			if !a.json() {
				a.showDiagnosis(d)
			} else if err := a.printJSON(d); err != nil {
				return err
			}
			errors := 0
			for _, f := range d.Findings {
				if f.Severity == wire.SeverityError {
					errors++
				}
			}
			if errors > 0 {
				return failCheck(fmt.Errorf("errors found: %d", errors))
			}
			return nil
		}),
	}
}

func (a *app) showDiagnosis(d *wire.Diagnosis) {
	fmt.Fprintf(a.out, "Examined %s\n", clean(strings.Join(d.Nodes, ", ")))
	if len(d.Findings) == 0 {
		fmt.Fprintln(a.out, "No problems found")
	}
	showFindings(a.out, d.Findings)
}

func showFindings(out io.Writer, findings []wire.Finding) {
	for _, f := range findings {
		title := f.Severity
		if f.Node != "" {
			title += " on " + f.Node
		}
		fmt.Fprintf(out, "\n%s: %s\n  %s\n", clean(title), clean(f.Text), clean(f.Fix))
	}
}
