package settingscmd

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// connectionFlags contains the flags of connection set.
type connectionFlags struct {
	port           uint32
	modules, unset []string
	headers, query map[string]string
	extra          string
	askPassword    bool
}

// connectionTexts lists the flags whose value is the field of the same name.
var connectionTexts = []string{"type", "host", "schema", "login", "description"}

// credentialFiles lists the flags that read a field from a file.
var credentialFiles = []struct{ flag, path, about string }{
	{"password-file", "password", "password"},
	{"token-file", "token", "bearer token"},
	{"ca-file", "extra.ca", "certificate of a private CA (PEM)"},
	{"client-cert-file", "extra.client_cert", "client certificate (PEM)"},
	{"client-key-file", "extra.client_key", "key of the client certificate (PEM)"},
	{"google-key-file", "extra.keyfile_dict", "JSON key of a Google service account"},
}

func (f *connectionFlags) add(cmd *cobra.Command) {
	s := cmd.Flags()
	s.String("login", "", "`USER` name")
	s.BoolVar(&f.askPassword, "ask-password", false, "prompt for the password, which keeps it out of your shell history")
	for _, file := range credentialFiles {
		s.String(file.flag, "", "read the "+file.about+" from this `FILE`, - for standard input")
	}
	cli.PairsVar(s, &f.headers, "header", "header to send with each request, as `NAME=VALUE`")
	cli.PairsVar(s, &f.query, "query", "query parameter to add to each URL, as `NAME=VALUE`; replaces all stored ones")
	s.StringVar(&f.extra, "extra", "", "other settings as a `JSON` object, @FILE to read a file")
	s.StringSliceVar(&f.modules, "module", nil, "`MODULES` that can use the connection, '' for all (default all)")
	cli.UnsetVar(cmd, &f.unset, "token, headers.X-Key or extra.pool_size")
	s.String("description", "", "description `TEXT`")
	s.String("type", "", "`TYPE` of the system: "+wire.ConnectionTypeNames()+" (default: from the URL)")
	s.String("host", "", "`HOST` name, instead of a URL")
	s.Uint32Var(&f.port, "port", 0, "`PORT`, instead of a URL")
	s.String("schema", "", "`NAME` of the database, or the URL scheme for type http")
}

// read returns the update that the flags and the optional URL describe. Flags take precedence over the URL.
func (f *connectionFlags) read(g *Group, cmd *cobra.Command, url []string) (*connectionUpdate, error) {
	u := &connectionUpdate{given: cli.Object{}, unset: f.unset, newAddress: len(url) > 0}
	if u.newAddress {
		address, err := g.readAddress(url[0])
		if err != nil {
			return nil, err
		}
		u.given = cli.ObjectOf(address)
	}
	for _, name := range connectionTexts {
		if flag := cmd.Flag(name); flag.Changed {
			u.given.Set(name, flag.Value.String())
		}
	}
	if cmd.Flags().Changed("port") {
		u.given.Set("port", f.port)
	}
	if cmd.Flags().Changed("module") {
		u.given.Set("modules", f.modules)
	}
	if f.extra != "" {
		text, err := cli.FlagText("extra", f.extra, g.app.In)
		if err != nil {
			return nil, err
		}
		var members cli.Object
		if err := json.Unmarshal(text, &members); err != nil {
			return nil, cli.Usagef("--extra is not a valid JSON object: %v", err)
		}
		for name, value := range members {
			u.given.Set("extra."+name, value)
		}
	}
	return u, f.readCredentials(g, cmd, u.given)
}

func (f *connectionFlags) readCredentials(g *Group, cmd *cobra.Command, given cli.Object) error {
	for _, file := range credentialFiles {
		if flag := cmd.Flag(file.flag); flag.Changed {
			text, err := g.readCredential(file.flag, flag.Value.String())
			if err != nil {
				return err
			}
			given.Set(file.path, text)
		}
	}
	if f.askPassword {
		password, err := g.readPassword("Password: ")
		if err != nil {
			return err
		}
		given.Set("password", password)
	}
	if f.query != nil {
		given.Set("extra.query", f.query)
	}
	return setHeaders(given, f.headers)
}

// setHeaders adds the values of --header to the fields of a connection or webhook.
func setHeaders(fields cli.Object, headers map[string]string) error {
	for name, value := range headers {
		if err := checkNotMasked("--header "+name, value); err != nil {
			return err
		}
		fields.Set("headers."+name, value)
	}
	return nil
}

// dropReplacedHeaders removes the stored headers for which there is a new value. Their names can differ in case.
func dropReplacedHeaders(stored, given cli.Object) {
	for old := range cli.ObjectOf(stored["headers"]) {
		for name := range cli.ObjectOf(given["headers"]) {
			if strings.EqualFold(name, old) {
				stored.Remove("headers." + old)
			}
		}
	}
}

// connectionUpdate is a change to some settings of a connection.
type connectionUpdate struct {
	given      cli.Object // fields of wire.ConnectionSettings
	unset      []string
	newAddress bool // given has a whole address, so no part of the stored one is kept
	createOnly bool // fail with errExists instead of updating
}

// tlsModeSettings lists the settings that choose the TLS mode. A new one replaces all, or a stored one could override it.
var tlsModeSettings = []string{"extra.tls", "extra.sslmode", "extra.ssl_mode", "extra.ssl", "extra.ssl_disabled"}

// save applies the update to the stored connection, or creates one.
func (u *connectionUpdate) save(ctx context.Context, c *windrow.Client, name string) (*wire.Connection, error) {
	return cli.Update(ctx, name, c.Connections.Get, func(old *wire.Connection) (*wire.Connection, error) {
		if u.createOnly && old.Version != 0 {
			return nil, errExists
		}
		settings, err := u.apply(old)
		if err != nil {
			return nil, err
		}
		return c.Connections.Put(ctx, name, settings, windrow.IfVersion(old.Version))
	})
}

// apply returns the settings that result from the update. Stored credentials appear as wire.Masked, which
// the server replaces with their values, unless they would go to another system.
func (u *connectionUpdate) apply(old *wire.Connection) (s wire.ConnectionSettings, err error) {
	fields := cli.ObjectOf(old)
	fields.Remove("name", "version", "updated_at")
	changesAddress := slices.ContainsFunc([]string{"host", "port", "schema"}, u.given.Has)
	switch {
	case u.newAddress:
		fields.Remove("type", "base_url", "host", "port", "schema")
	case changesAddress && old.BaseURL != "" && old.Host == "":
		return s, cli.Usagef("connection %s was created from a URL: pass the whole new URL instead of --host, --port or --schema", old.Name)
	case changesAddress:
		fields.Remove("base_url") // the server derives it from the others
	}
	if slices.ContainsFunc(tlsModeSettings, u.given.Has) {
		fields.Remove(tlsModeSettings...)
	}
	dropReplacedHeaders(fields, u.given)
	fields.Merge(u.given)
	if err := cmp.Or(fields.Unset(u.unset), fields.Decode(&s)); err != nil {
		return s, err
	}
	// The server keeps credentials that a request omits, so removing them takes an empty value.
	s.Password, s.Token = cmp.Or(s.Password, new("")), cmp.Or(s.Token, new(""))
	if s.Headers == nil {
		s.Headers = map[string]string{}
	}
	return s, nil
}

func (g *Group) connectionSet(known cli.Names) *cobra.Command {
	flags := &connectionFlags{}
	cmd := &cobra.Command{
		Use:   "set NAME [URL]",
		Short: "Create or update a connection",
		Long: `Create or update a connection. An update changes only the settings that you name, and
--unset removes one. If you change the address or weaken TLS, you must pass the credentials
again, so that they are never sent to another system by accident.

The URL can include the credentials, as in postgresql://USER:PASSWORD@HOST:PORT/DATABASE.
Airflow and SQLAlchemy URLs work too. To keep a password out of your shell history, use
--ask-password, or read the URL from a file (@FILE) or from standard input (-).

A password or token file has one line. Its trailing newline is not part of the value.`,
		Example: `  windrow connection set warehouse postgresql://etl@db.example.com/shop --ask-password
  windrow connection set warehouse --password-file new-password
  windrow connection set github https://api.github.com --token-file token --module reports
  windrow connection set cache - < redis-url
  windrow connection set lake --type aws --login AKIA123 --password-file key --extra '{"region": "eu-west-1"}'`,
		Args:              cli.ArgCount(1, 2),
		ValidArgsFunction: g.app.CompleteFirst(known),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			update, err := flags.read(g, cmd, args[1:])
			if err != nil {
				return err
			}
			saved, err := update.save(cmd.Context(), c, args[0])
			if err != nil {
				return explainConnectionError(err, args[0], update)
			}
			if cmd.Flags().Changed("token") && !update.given.Has("token") {
				g.app.Note("--token is your Windrow token, and was not stored. For the connection's token, use --token-file FILE")
			}
			return g.app.Say(saved, "connection %s: %s", saved.Name, leadsTo(saved))
		}),
	}
	flags.add(cmd)
	return cmd
}

// explainConnectionError adds the command line's way to fix what the server has rejected.
func explainConnectionError(err error, name string, u *connectionUpdate) error {
	e, rejected := errors.AsType[*windrow.APIError](err)
	switch {
	case !rejected || e.Code != wire.CodeInvalidField:
		return err
	case e.Field == "base_url" && !u.newAddress:
		return cli.WithHint(err, "A new connection needs an address: windrow connection set "+name+" URL")
	case e.Field == "":
		return cli.WithHint(err, "Pass credentials with --ask-password, --token-file, --header or --extra. Remove old ones with --unset NAME.")
	}
	return err
}

// readAddress parses a URL, which can also be in a file.
func (g *Group) readAddress(from string) (s wire.ConnectionSettings, err error) {
	raw, err := cli.FlagText("URL", from, g.app.In)
	if err != nil {
		return s, err
	}
	text := strings.TrimSpace(string(raw))
	scheme, rest, hasScheme := strings.Cut(text, "://")
	isHTTP := scheme == "http" || scheme == "https"
	isPlainURL := isHTTP && !strings.Contains(rest, "@") && !strings.Contains(rest, "://")
	if !hasScheme || isPlainURL {
		s.BaseURL = text
		return s, nil
	}
	s.URI = text
	if err := s.ReadURI(); err != nil {
		return s, cli.AsUsage(err)
	}
	if s.Password == nil || *s.Password == "" {
		return s, nil
	}
	if from == text {
		g.app.Note("the password is now in your shell history. Next time, use --ask-password or read the URL from a file (@FILE)")
	}
	return s, checkPassword(*s.Password)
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
	return string(password), checkPassword(string(password))
}

// checkPassword rejects a password that would not reach the server unchanged.
func checkPassword(password string) error {
	if !utf8.ValidString(password) {
		return cli.Usagef("the password is not valid UTF-8: check the encoding of your terminal or URL")
	}
	return checkNotMasked("password", password)
}
