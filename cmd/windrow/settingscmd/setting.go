// Package settingscmd implements the commands for connections, secrets, variables, state, queues, webhooks and namespaces.
package settingscmd

import (
	"context"
	"errors"
	"iter"
	"slices"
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
	short         string // short help of the command show
	service       func(*windrow.Client) settingService[T]
	heads         []string
	row           func(*Group, T) []string
	show          func(*Group, *T) error // nil if the list shows everything
}

func (k *settingCommands[T]) names(ctx context.Context, c *windrow.Client) iter.Seq2[string, error] {
	return cli.Pick(k.service(c).List(ctx), func(t T) []string { return k.row(nil, t)[:1] })
}

func (k *settingCommands[T]) commands(g *Group) []*cobra.Command {
	list := &cobra.Command{
		Use:     "list",
		Short:   "List " + k.kind + "s",
		Example: "  windrow " + k.kind + " list",
		Args:    cli.ArgCount(0, 0),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, _ []string) error {
			return cli.ShowList(g.app, k.service(c).List(cmd.Context()), 0, terminal.NewTable(k.heads...), func(t T) []string { return k.row(g, t) })
		}),
	}
	show := &cobra.Command{
		Use:               "show NAME",
		Short:             k.short,
		Example:           "  windrow " + k.kind + " show " + k.example,
		Args:              cli.ArgCount(1, 1),
		ValidArgsFunction: g.app.CompleteFirst(k.names),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			t, err := k.service(c).Get(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			return k.show(g, t)
		}),
	}
	remove := &cobra.Command{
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
	}
	g.app.SuggestNames(k.names, show, remove)
	if k.show == nil {
		return []*cobra.Command{list, remove}
	}
	return []*cobra.Command{list, show, remove}
}

// readCredential reads a password, token or key from a file, or from standard input if the name is "-". Credentials
// must not be on the command line, where other users can see them. If the file has a single line, its
// line terminator is not part of the value. Anything longer, such as a PEM key, is returned unchanged.
func (g *Group) readCredential(flag, file string) (string, error) {
	text, err := cli.ReadText(file, g.app.In)
	if err != nil {
		return "", cli.Usagef("--%s: %w", flag, err)
	}
	value := string(text)
	if isOneLine(value) {
		value = strings.TrimSuffix(strings.TrimSuffix(value, "\n"), "\r")
	}
	if value == "" {
		return "", cli.Usagef("--%s: the file is empty. To remove a credential, use --unset", flag)
	}
	return value, checkNotMasked("--"+flag, value)
}

// isOneLine reports whether a text is a single line that ends with a newline.
func isOneLine(text string) bool {
	return strings.HasSuffix(text, "\n") && strings.Count(text, "\n") == 1
}

// checkNotMasked rejects the placeholder for hidden values, which the server would read as "keep the stored value".
func checkNotMasked(what string, values ...string) error {
	if slices.Contains(values, wire.Masked) {
		return cli.Usagef("%s: %s is the placeholder for a hidden value: pass the real value", what, wire.Masked)
	}
	return nil
}

// SecretCommand returns the command "secret".
func (g *Group) SecretCommand() *cobra.Command {
	cmd := cli.Parent(&cobra.Command{
		Use:     "secret",
		Short:   "Store secrets for connections and tasks",
		Example: "  windrow secret set github --file token\n  windrow connection set github https://api.github.com --header 'Authorization=Bearer ${secrets.github}'",
	})
	k := &settingCommands[wire.Secret]{
		kind: "secret", example: "github",
		service: func(c *windrow.Client) settingService[wire.Secret] { return c.Secrets },
		heads:   []string{"NAME", "?>VERSION", "UPDATED", "MODULES", "DESCRIPTION"},
		row: func(g *Group, s wire.Secret) []string {
			return g.settingRow(s.Name, s.Version, s.UpdatedAt, strings.Join(s.Modules, ","), s.Description)
		},
	}
	cmd.AddCommand(g.secretSet(k.names))
	cmd.AddCommand(k.commands(g)...)
	return cmd
}

func (g *Group) secretSet(known cli.Names) *cobra.Command {
	var file, about string
	var modules []string
	var trim bool
	cmd := &cobra.Command{
		Use:   "set NAME",
		Short: "Create or update a secret from a file or standard input",
		Long: `Create or update a secret. The value is stored exactly as it is, including a trailing
newline, unless you add --trim. It must be UTF-8 text, so encode a binary key with base64.
An update keeps the description and the list of modules unless you change them.`,
		Example:           "  windrow secret set signing --file key.pem --module shop\n  pass show github | windrow secret set github --trim",
		Args:              cli.ArgCount(1, 1),
		ValidArgsFunction: g.app.CompleteFirst(known),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			text, err := cli.ReadText(file, g.app.In)
			if err != nil {
				return err
			}
			value := string(text)
			if trim {
				value = strings.TrimRight(value, "\r\n")
			}
			s, err := cli.Update(cmd.Context(), args[0], c.Secrets.Get, func(old *wire.Secret) (*wire.Secret, error) {
				if !cmd.Flags().Changed("description") {
					about = old.Description
				}
				settings := wire.SecretSettings{Value: value, Description: about, Modules: modules}
				return c.Secrets.Put(cmd.Context(), args[0], settings, windrow.IfVersion(old.Version))
			})
			if err != nil {
				return err
			}
			if isOneLine(value) {
				g.app.Note("the secret ends with a newline. If that is not part of it, repeat the command with --trim")
			}
			return g.app.Say(s, "saved secret %s", s.Name)
		}),
	}
	cmd.Flags().StringVar(&file, "file", "-", "read the secret from this `FILE`, - for standard input")
	cmd.Flags().StringSliceVar(&modules, "module", nil, "`MODULES` whose code can read the secret, * for all, '' for none")
	cmd.Flags().BoolVar(&trim, "trim", false, "remove trailing newlines")
	cmd.Flags().StringVar(&about, "description", "", "description `TEXT`")
	return cmd
}

// errExists stops the import of a setting that exists, unless --existing is overwrite.
var errExists = errors.New("it already exists")
