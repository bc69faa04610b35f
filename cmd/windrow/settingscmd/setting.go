// Package settingscmd implements the commands for connections, secrets, variables, state, queues, webhooks and namespaces.
package settingscmd

import (
	"bytes"
	"context"
	"iter"
	"strings"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/terminal"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Group builds and runs the commands of this package.
type Group struct{ app *cli.App }

// New returns the commands for one invocation of the program.
func New(app *cli.App) *Group { return &Group{app: app} }

// settingService is the part of the client that variables, secrets and connections have in common.
type settingService[T any] interface {
	List(ctx context.Context) iter.Seq2[T, error]
	Get(ctx context.Context, name string) (*T, error)
	Delete(ctx context.Context, name string, options ...windrow.WriteOption) error
}

// settingCommands contains the common parts of the commands for variables,
// secrets and connections.
type settingCommands[T any] struct {
	kind, example string // name of the kind, and an example of a name
	short         string // short help of the command get
	service       func(*windrow.Client) settingService[T]
	heads         []string
	row           func(*Group, T) []string
	show          func(*Group, *T) error
}

func (k *settingCommands[T]) names(ctx context.Context, c *windrow.Client) iter.Seq2[string, error] {
	return cli.Pick(k.service(c).List(ctx), func(t T) []string { return k.row(nil, t)[:1] })
}

func (k *settingCommands[T]) commands(g *Group) []*cobra.Command {
	return []*cobra.Command{{
		Use:     "list",
		Short:   "List " + k.kind + "s",
		Example: "  windrow " + k.kind + " list",
		Args:    cli.ArgCount(0, 0),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, _ []string) error {
			return cli.ShowList(g.app, k.service(c).List(cmd.Context()), 0, terminal.NewTable(k.heads...), func(t T) []string { return k.row(g, t) })
		}),
	}, {
		Use:               "get NAME",
		Short:             k.short,
		Example:           "  windrow " + k.kind + " get " + k.example,
		Args:              cli.ArgCount(1, 1),
		ValidArgsFunction: g.app.CompleteFirst(k.names),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			t, err := k.service(c).Get(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			return k.show(g, t)
		}),
	}, {
		Use:               "delete NAME",
		Short:             "Delete a " + k.kind,
		Example:           "  windrow " + k.kind + " delete " + k.example,
		Args:              cli.ArgCount(1, 1),
		ValidArgsFunction: g.app.CompleteFirst(k.names),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			if err := k.service(c).Delete(cmd.Context(), args[0]); err != nil {
				return err
			}
			return g.app.Removed(args[0], k.kind+" "+args[0])
		}),
	}}
}

// secretFrom reads a secret from a file, or from standard input if the name is
// "-". It removes the final line break. Secrets must not be on the command
// line, where other users can see them.
func (g *Group) secretFrom(flag, file string) (string, error) {
	raw, err := cli.ReadFile(file, g.app.In)
	if err != nil {
		return "", cli.Usagef("--%s: %v", flag, err)
	}
	raw = bytes.TrimSuffix(raw, []byte{'\n'})
	return string(bytes.TrimSuffix(raw, []byte{'\r'})), nil
}

// SecretCommand returns the command "secret".
func (g *Group) SecretCommand() *cobra.Command {
	cmd := cli.Parent(&cobra.Command{
		Use:     "secret",
		Short:   "Store secrets for connections and tasks",
		Example: "  windrow secret put github --file token\n  windrow connection put github https://api.github.com --header 'Authorization=Bearer ${secrets.github}'",
	})
	k := &settingCommands[wire.Secret]{
		kind: "secret", example: "github", short: "Show a secret without its value",
		service: func(c *windrow.Client) settingService[wire.Secret] { return c.Secrets },
		heads:   []string{"NAME", "?>VERSION", "UPDATED", "MODULES", "DESCRIPTION"},
		row: func(g *Group, s wire.Secret) []string {
			return g.settingRow(s.Name, s.Version, s.UpdatedAt, strings.Join(s.Modules, ","), s.Description)
		},
		show: func(g *Group, s *wire.Secret) error {
			return g.app.Show(s, func(f *terminal.Fields) {
				f.Add("Name", s.Name)
				f.Add("Description", s.Description)
				f.Add("Modules", strings.Join(s.Modules, ", "))
				f.Add("Updated", g.app.Ago(s.UpdatedAt.Time))
			})
		},
	}
	cmd.AddCommand(g.secretPut(k.names))
	cmd.AddCommand(k.commands(g)...)
	return cmd
}

func (g *Group) secretPut(known cli.Names) *cobra.Command {
	var file, about string
	var modules []string
	cmd := &cobra.Command{
		Use:               "put NAME",
		Short:             "Create or update a secret from a file or standard input",
		Example:           "  windrow secret put github --file token\n  pass show signing | windrow secret put signing --module shop",
		Args:              cli.ArgCount(1, 1),
		ValidArgsFunction: g.app.CompleteFirst(known),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			value, err := g.secretFrom("file", file)
			if err != nil {
				return err
			}
			if old, err := c.Secrets.Get(cmd.Context(), args[0]); err == nil && !cmd.Flags().Changed("description") {
				about = old.Description
			}
			s, err := c.Secrets.Put(cmd.Context(), args[0], wire.SecretSettings{Value: value, Description: about, Modules: modules})
			if err != nil {
				return err
			}
			return g.app.Say(s, "secret %s is saved", s.Name)
		}),
	}
	cmd.Flags().StringVar(&file, "file", "-", "`FILE` with the secret, - for standard input; a final line break is removed")
	cmd.Flags().StringSliceVar(&modules, "module", nil, "`MODULES` whose code may read the secret, * for all, '' for none (default unchanged)")
	cmd.Flags().StringVar(&about, "description", "", "description `TEXT`")
	return cmd
}

// importOptions makes the server enforce the flag --existing, also for a setting that is created during the import.
func importOptions(existing string) []windrow.WriteOption {
	if existing == "overwrite" {
		return nil
	}
	return []windrow.WriteOption{windrow.IfVersion(0)}
}
