package codecmd

import (
	"bytes"
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/terminal"
)

// isWorkflowFile reports whether a path names the definition of a workflow instead of code.
func isWorkflowFile(path string) bool {
	return slices.Contains([]string{".yaml", ".yml", ".json"}, filepath.Ext(path))
}

// pushWorkflow creates or updates the workflow that a YAML or JSON file defines.
func (g *Group) pushWorkflow(cmd *cobra.Command, p *push) error {
	if other := cli.OtherFlag(cmd, "name", "dry-run"); other != "" {
		return cli.Usagef("--%s applies to code, but %s is a workflow definition", other, p.path)
	}
	text, err := cli.ReadText(p.path, g.app.In)
	if err != nil {
		return err
	}
	name, _, _ := strings.Cut(filepath.Base(p.path), ".")
	name = cmp.Or(p.name, name)
	if name == "" {
		return cli.Usagef("cannot derive a workflow name from %s: set one with --name", p.path)
	}
	c, err := g.app.Connect()
	if err != nil {
		return err
	}
	isYAML := !bytes.HasPrefix(bytes.TrimSpace(text), []byte("{"))
	w, err := c.Workflows.PutText(cmd.Context(), name, text, isYAML, p.dryRun)
	if err != nil {
		return fmt.Errorf("%s: %w", p.path, err)
	}
	if p.dryRun {
		return g.app.Say(w, "workflow %s is valid: %s", w.Name, terminal.Counted(int(w.TaskCount), "step"))
	}
	return g.app.Say(w, "workflow %s is at version %d", w.Name, w.Version)
}
