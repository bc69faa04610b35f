package settingscmd

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/terminal"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// ConnectionCommand returns the command "connection".
func (g *Group) ConnectionCommand() *cobra.Command {
	cmd := cli.Parent(&cobra.Command{
		Use:     "connection",
		Short:   "Manage connections to external systems",
		Example: "  windrow connection put warehouse postgresql://etl@db.example.com/shop --ask-password\n  windrow connection test warehouse",
	})
	k := &settingCommands[wire.Connection]{
		kind: "connection", example: "github", short: "Show a connection without its secrets",
		service: func(c *windrow.Client) settingService[wire.Connection] { return c.Connections },
		heads:   []string{"NAME", "?>VERSION", "?UPDATED", "TYPE", "ADDRESS", "MODULES"},
		row: func(g *Group, c wire.Connection) []string {
			return g.settingRow(c.Name, c.Version, c.UpdatedAt, c.Type, leadsTo(&c), strings.Join(c.Modules, ","))
		},
		show: func(g *Group, c *wire.Connection) error {
			return g.app.Show(c, func(f *terminal.Fields) { g.connectionFields(f, c) })
		},
	}
	cmd.AddCommand(g.connectionPut(k.names), g.connectionTest(k.names))
	cmd.AddCommand(k.commands(g)...)
	cmd.AddCommand(g.connectionExport(), g.connectionImport())
	return cmd
}

func leadsTo(c *wire.Connection) string {
	switch {
	case c.BaseURL != "":
		return c.BaseURL
	case c.Extra["endpoint_url"] != nil:
		return plain(c.Extra["endpoint_url"])
	case c.Host == "" && c.Type == wire.ConnectionAWS:
		return "AWS"
	case c.Port != 0:
		return fmt.Sprintf("%s:%d", c.Host, c.Port)
	}
	return c.Host
}

func (g *Group) connectionFields(f *terminal.Fields, c *wire.Connection) {
	f.Add("Name", c.Name)
	f.Add("Type", c.Type)
	f.Add("Description", c.Description)
	f.Add("Address", leadsTo(c))
	f.Add("Schema", c.Schema)
	f.Add("Login", c.Login)
	f.Add("Password", c.Password)
	f.Add("Token", c.Token)
	f.Add("Headers", strings.Join(slices.Sorted(maps.Keys(c.Headers)), ", "))
	for _, name := range slices.Sorted(maps.Keys(c.Extra)) {
		f.Add("Extra "+name, plain(c.Extra[name]))
	}
	f.Add("Modules", strings.Join(c.Modules, ", "))
	f.Add("Updated", g.app.Ago(c.UpdatedAt.Time))
}

func (g *Group) connectionTest(known cli.Names) *cobra.Command {
	return &cobra.Command{
		Use:   "test NAME",
		Short: "Connect to the external system and log in",
		Long: `Let a server connect to the external system and log in. The command shows the time, the
version of the system and whether the connection is encrypted. If the test fails, it shows
the reason and exits with code 1.`,
		Example:           "  windrow connection test warehouse",
		Args:              cli.ArgCount(1, 1),
		ValidArgsFunction: g.app.CompleteFirst(known),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			result, err := c.Connections.Test(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			if !result.OK {
				if g.app.JSON() {
					if err := g.app.PrintJSON(result); err != nil {
						return err
					}
				}
				return cli.FailCheck(fmt.Errorf("connection %s: %s", args[0], result.Error))
			}
			tls := "without TLS"
			if result.TLS {
				tls = "with TLS"
			}
			err = g.app.Say(result, "connection %s works: %s %s, %.0f ms", args[0], cmp.Or(result.ServerVersion, "connected"), tls, result.TookMS)
			if !g.app.JSON() {
				cli.ShowFindings(g.app.Out, result.Warnings)
			}
			return err
		}),
	}
}

// connectionFlags contains the flags for the address and credentials of a
// connection.
type connectionFlags struct {
	set                     wire.ConnectionSettings
	passwordFile, tokenFile string
	headers, query          []string
	extraFiles              [len(extraFiles)]string
	extra                   string
	noSecrets, askPassword  bool
}

// extraFiles lists the flags that read a member of extra from a file.
var extraFiles = [...]struct{ flag, member, about string }{
	{"ca-file", "ca", "the certificate of a private authority (PEM)"},
	{"client-cert-file", "client_cert", "a client certificate (PEM)"},
	{"client-key-file", "client_key", "the key of the client certificate (PEM)"},
	{"google-key-file", "keyfile_dict", "the JSON key of a service account at Google"},
}

func (f *connectionFlags) add(cmd *cobra.Command) {
	s := cmd.Flags()
	s.SortFlags = false
	s.StringVar(&f.set.Type, "type", "", "`TYPE` of the external system: "+wire.ConnectionTypeNames()+" (default http, or the type in the URL)")
	s.StringVar(&f.set.Host, "host", "", "`HOST`, instead of a URL")
	s.Uint32Var(&f.set.Port, "port", 0, "`PORT`, instead of a URL")
	s.StringVar(&f.set.Schema, "schema", "", "`NAME` of the database; for type http, http or https")
	s.StringVar(&f.set.Login, "login", "", "login `NAME`")
	s.BoolVar(&f.askPassword, "ask-password", false, "ask for the password, so that it is not in your shell's history")
	s.StringVar(&f.passwordFile, "password-file", "", "`FILE` with the password, - for standard input (default unchanged)")
	s.StringVar(&f.tokenFile, "token-file", "", "`FILE` with a bearer token, - for standard input (default unchanged)")
	s.StringArrayVar(&f.headers, "header", nil, "header `NAME=VALUE` to send; repeatable (default unchanged)")
	s.StringArrayVar(&f.query, "query", nil, "parameter `NAME=VALUE` to add to each URL, such as an API key; repeatable")
	for i, file := range extraFiles {
		s.StringVar(&f.extraFiles[i], file.flag, "", "`FILE` with "+file.about)
	}
	s.BoolVar(&f.noSecrets, "no-secrets", false, "delete the stored password, token and headers")
	s.StringVar(&f.extra, "extra", "", "additional settings as a `JSON` object, @FILE to read it from a file")
	s.StringSliceVar(&f.set.Modules, "module", nil, "`MODULES` that may use the connection, '' for all (default unchanged, or all)")
	s.StringVar(&f.set.Description, "description", "", "description `TEXT`")
}

func (f *connectionFlags) settings(g *Group) (wire.ConnectionSettings, error) {
	s := f.set
	if f.noSecrets {
		s.Password, s.Token, s.Headers = new(string), new(string), map[string]string{}
	}
	if f.askPassword {
		password, err := g.readPassword("Password: ")
		if err != nil {
			return s, err
		}
		s.Password = &password
	}
	for _, from := range []struct {
		flag, file string
		to         **string
	}{{"password-file", f.passwordFile, &s.Password}, {"token-file", f.tokenFile, &s.Token}} {
		if from.file == "" {
			continue
		}
		text, err := g.secretFrom(from.flag, from.file)
		if err != nil {
			return s, err
		}
		*from.to = &text
	}
	p := &cli.FlagParser{}
	s.Headers = p.Pairs("header", f.headers, s.Headers)
	if p.Err != nil {
		return s, p.Err
	}
	if f.extra != "" {
		raw, err := cli.FlagValue("extra", f.extra, g.app.In)
		if err != nil {
			return s, err
		}
		if err := json.Unmarshal(raw, &s.Extra); err != nil {
			return s, cli.Usagef("--extra is not a valid JSON object: %v", err)
		}
	}
	return s, f.addExtra(g, &s)
}

// addExtra adds the members of extra that have flags of their own.
func (f *connectionFlags) addExtra(g *Group, s *wire.ConnectionSettings) error {
	set := func(member string, value any) {
		if s.Extra == nil {
			s.Extra = map[string]json.RawMessage{}
		}
		s.Extra[member] = windrow.JSON(value)
	}
	for i, file := range extraFiles {
		if f.extraFiles[i] == "" {
			continue
		}
		text, err := g.secretFrom(file.flag, f.extraFiles[i])
		if err != nil {
			return err
		}
		set(file.member, text)
	}
	p := &cli.FlagParser{}
	if query := p.Pairs("query", f.query, nil); query != nil {
		set("query", query)
	}
	return p.Err
}

func (g *Group) connectionPut(known cli.Names) *cobra.Command {
	flags := &connectionFlags{}
	cmd := &cobra.Command{
		Use:   "put NAME [URL]",
		Short: "Create or update a connection",
		Long: `Create or update a connection. Without new values, the password, token, modules and
headers stay unchanged. All other settings are replaced by the URL and the flags.

The URL can contain everything, as in postgresql://LOGIN:PASSWORD@HOST:PORT/DATABASE. It can
also be one of Airflow or SQLAlchemy. To keep a password out of your shell's history, use
--ask-password, or read the whole URL from a file (@FILE) or from standard input (-).`,
		Example: `  windrow connection put warehouse postgresql://etl@db.example.com/shop --ask-password
  windrow connection put cache - < redis-url
  windrow connection put github https://api.github.com --token-file token --module reports
  windrow connection put lake --type aws --login AKIA123 --password-file key --extra '{"region": "eu-west-1"}'`,
		Args:              cli.ArgCount(1, 2),
		ValidArgsFunction: g.app.CompleteFirst(known),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			settings, err := flags.settings(g)
			if err != nil {
				return err
			}
			if len(args) == 2 {
				if err := g.readAddress(&settings, args[1]); err != nil {
					return err
				}
			}
			old, made, err := replaceConnection(cmd.Context(), c, args[0], settings, !cmd.Flags().Changed("module"))
			if len(args) == 1 && settings.Host == "" && settings.Type == "" {
				err = cli.HintIf(err, wire.CodeInvalidField, "Add the address, also for an update: windrow connection put "+args[0]+" URL")
			}
			if err != nil {
				return err
			}
			if cmd.Flags().Changed("token") && settings.Token == nil {
				g.app.Note("--token is your token for Windrow, and was not stored. For the token of the connection, use --token-file FILE")
			}
			cli.NoteRemoved(g.app, "connection "+made.Name, old, made)
			return g.app.Say(made, "connection %s: %s", made.Name, leadsTo(made))
		}),
	}
	flags.add(cmd)
	return cmd
}

// readAddress fills the settings from a URL, which can also be in a file.
func (g *Group) readAddress(s *wire.ConnectionSettings, from string) error {
	raw, err := cli.FlagValue("URL", from, g.app.In)
	if err != nil {
		return err
	}
	text := strings.TrimSpace(string(raw))
	scheme, rest, hasScheme := strings.Cut(text, "://")
	isHTTP := scheme == "http" || scheme == "https"
	isPlainURL := isHTTP && !strings.Contains(rest, "@") && !strings.Contains(rest, "://")
	if !hasScheme || isPlainURL {
		s.BaseURL = text
		return nil
	}
	given := s.Password
	s.URI = text
	if err := s.ReadURI(); err != nil {
		return cli.Usagef("%w", err)
	}
	if from == text && given == nil && s.Password != nil && *s.Password != "" {
		fmt.Fprintln(g.app.Err, "Note: the password is now in your shell's history. Next time, use --ask-password or read the URL from a file (@FILE).")
	}
	return nil
}

// readPassword asks for a password without showing it.
func (g *Group) readPassword(prompt string) (string, error) {
	f, ok := g.app.In.(*os.File)
	if !ok || !term.IsTerminal(int(f.Fd())) {
		return "", cli.Usagef("--ask-password needs a terminal: use --password-file instead")
	}
	fmt.Fprint(g.app.Err, prompt)
	password, err := term.ReadPassword(int(f.Fd()))
	fmt.Fprintln(g.app.Err)
	if err != nil {
		return "", fmt.Errorf("read the password: %w", err)
	}
	return string(password), nil
}

// replaceConnection stores a connection, and also returns the one that it replaces, if any. keepModules
// carries over the list of allowed modules, so that a new password does not open the connection to all of them.
func replaceConnection(
	ctx context.Context, c *windrow.Client, name string, settings wire.ConnectionSettings, keepModules bool,
) (old, saved *wire.Connection, err error) {
	err = windrow.RetryOnConflict(ctx, func() (err error) {
		old, err = c.Connections.Get(ctx, name)
		if err != nil && !windrow.IsNotFound(err) {
			return err
		}
		current := cmp.Or(old, &wire.Connection{})
		if keepModules {
			settings.Modules = current.Modules
		}
		saved, err = c.Connections.Put(ctx, name, settings, windrow.IfVersion(current.Version))
		return err
	})
	return old, saved, err
}
