package main

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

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

func (f *connectionFlags) settings(a *app) (wire.ConnectionSettings, error) {
	s := f.set
	if f.noSecrets {
		s.Password, s.Token, s.Headers = new(string), new(string), map[string]string{}
	}
	if f.askPassword {
		password, err := a.readPassword("Password: ")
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
		text, err := a.secretFrom(from.flag, from.file)
		if err != nil {
			return s, err
		}
		*from.to = &text
	}
	p := &flagParser{}
	if s.Headers = p.pairs("header", f.headers, s.Headers); p.err != nil {
		return s, p.err
	}
	if f.extra != "" {
		raw, err := source("extra", f.extra, a.in)
		if err != nil {
			return s, err
		}
		if err := json.Unmarshal(raw, &s.Extra); err != nil {
			return s, usagef("--extra is not a valid JSON object: %v", err)
		}
	}
	return s, f.addExtra(a, &s)
}

// addExtra adds the members of extra that have flags of their own.
func (f *connectionFlags) addExtra(a *app, s *wire.ConnectionSettings) error {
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
		text, err := a.secretFrom(file.flag, f.extraFiles[i])
		if err != nil {
			return err
		}
		set(file.member, text)
	}
	p := &flagParser{}
	if query := p.pairs("query", f.query, nil); query != nil {
		set("query", query)
	}
	return p.err
}

func connectionPut(a *app, known names) *cobra.Command {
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
		Args:              want(1, 2),
		ValidArgsFunction: a.completeFirst(known),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			settings, err := flags.settings(a)
			if err != nil {
				return err
			}
			if len(args) == 2 {
				if err := readAddress(a, &settings, args[1]); err != nil {
					return err
				}
			}
			old, err := c.Connections.Get(cmd.Context(), args[0])
			if err != nil && !windrow.IsNotFound(err) {
				return err
			} else if err == nil && !cmd.Flags().Changed("module") { // a new password must not open it to all modules
				settings.Modules = old.Modules
			}
			made, err := c.Connections.Put(cmd.Context(), args[0], settings)
			if len(args) == 1 && settings.Host == "" && settings.Type == "" {
				err = hintIf(err, wire.CodeInvalidField, "Add the address, also for an update: windrow connection put "+args[0]+" URL")
			}
			if err != nil {
				return err
			}
			if cmd.Flags().Changed("token") && settings.Token == nil {
				a.note("--token is your token for Windrow, and was not stored. For the token of the connection, use --token-file FILE")
			}
			noteRemoved(a, "connection "+made.Name, old, made)
			return a.say(made, "connection %s: %s", made.Name, leadsTo(made))
		}),
	}
	flags.add(cmd)
	return cmd
}

// readAddress fills the settings from a URL, which can also be in a file.
func readAddress(a *app, s *wire.ConnectionSettings, from string) error {
	raw, err := source("URL", from, a.in)
	if err != nil {
		return err
	}
	text := strings.TrimSpace(string(raw))
	scheme, rest, hasScheme := strings.Cut(text, "://")
	if !hasScheme || (scheme == "http" || scheme == "https") && !strings.Contains(rest, "@") && !strings.Contains(rest, "://") {
		s.BaseURL = text
		return nil
	}
	given := s.Password
	s.URI = text
	if err := s.ReadURI(); err != nil {
		return usagef("%w", err)
	}
	if from == text && given == nil && s.Password != nil && *s.Password != "" {
		fmt.Fprintln(a.errs, "Note: the password is now in your shell's history. Next time, use --ask-password or read the URL from a file (@FILE).")
	}
	return nil
}

// readPassword asks for a password without showing it.
func (a *app) readPassword(prompt string) (string, error) {
	f, ok := a.in.(*os.File)
	if !ok || !term.IsTerminal(int(f.Fd())) {
		return "", usagef("--ask-password needs a terminal: use --password-file instead")
	}
	fmt.Fprint(a.errs, prompt)
	password, err := term.ReadPassword(int(f.Fd()))
	fmt.Fprintln(a.errs)
	if err != nil {
		return "", fmt.Errorf("read the password: %w", err)
	}
	return string(password), nil
}
