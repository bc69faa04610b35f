// Package authcmd implements the commands for signing in, access tokens and the audit log.
package authcmd

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/subtle"
	"errors"
	"fmt"
	"html"
	"net"
	"net/http"
	"strings"
	"time"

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

// AuthCommand returns the command "auth".
func (g *Group) AuthCommand() *cobra.Command {
	cmd := cli.Parent(&cobra.Command{
		Use:     "auth",
		Short:   "Sign in and out, and manage access tokens",
		Example: "  windrow auth login\n  windrow auth token list",
	})
	cmd.AddCommand(g.loginCommand(), g.logoutCommand(), g.whoamiCommand(), g.tokenCommand())
	return cmd
}

func (g *Group) loginCommand() *cobra.Command {
	device := false
	cmd := &cobra.Command{
		Use:   "login",
		Short: "Sign in with the browser",
		Long: `Sign in to the cluster's OpenID Connect provider in your browser, and enter the code that
this command prints. Later commands for the same server use this session until it expires,
unless you pass a token.`,
		Example: `  windrow auth login
  windrow auth login --device   # on a machine without a browser`,
		Args: cli.ArgCount(0, 0),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if _, err := cli.ReadLogins(); err != nil { // the login could not be stored in the end
				return err
			}
			c, err := g.app.Connect()
			if err != nil {
				return err
			}
			provider, err := c.Auth.SignInProvider(cmd.Context())
			if err != nil {
				return err
			}
			if provider == "" {
				return cli.WithHint(errors.New("this cluster has no single sign-on"), "Use a token, or start the servers with --oidc-issuer.")
			}
			text := windrow.NewToken()
			sign := g.signInWithBrowser
			if device {
				sign = g.signInWithDevice
			}
			t, err := sign(cmd.Context(), c, text)
			if err != nil {
				return err
			}
			return g.saveLogin(text, t)
		},
	}
	cmd.Flags().BoolVar(&device, "device", false, "show a code that you enter in a browser on another device")
	return cmd
}

// saveLogin stores a login for all given servers, which belong to one cluster.
func (g *Group) saveLogin(text string, t *wire.Token) error {
	login := cli.SavedLogin{Token: text, Name: t.Name, ExpiresAt: t.ExpiresAt.Time}
	err := g.app.ChangeLogins(func(logins map[string]cli.SavedLogin) {
		for _, server := range g.app.ServerNames() {
			logins[server] = login
		}
	})
	if err != nil {
		return err
	}
	if g.app.Token != "" && !g.app.LoggedIn {
		fmt.Fprintln(g.app.Err, "Commands with --token, --token-file or WINDROW_TOKEN use that token instead of this sign-in.")
	}
	return g.app.Say(t, "signed in as %s with the role %s, until %s", t.Name,
		rolesOf(t.Role, t.Namespaces, t.MoreRoles), t.ExpiresAt.Local().Format(time.DateTime))
}

// rolesOf lists roles with their namespaces.
func rolesOf(role string, namespaces []string, more []wire.GivenRole) string {
	var list []string
	for _, r := range append([]wire.GivenRole{{Role: role, Namespaces: namespaces}}, more...) {
		text := r.Role
		if names := strings.Join(r.Namespaces, ", "); names != "*" {
			text += " in " + names
		}
		list = append(list, text)
	}
	return strings.Join(list, "; ")
}

// signInWithDevice shows a code, and waits until the person has entered it.
func (g *Group) signInWithDevice(ctx context.Context, c *windrow.Client, token string) (*wire.Token, error) {
	d, err := c.Auth.StartDeviceSignIn(ctx)
	if err != nil {
		return nil, err
	}
	fmt.Fprintf(g.app.Err, "Open this page on any device, and enter the code %s:\n  %s\n", terminal.Clean(d.UserCode), terminal.Clean(cmp.Or(d.FullURL, d.URL)))
	pause := d.Interval.Std()
	for {
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return nil, ctx.Err()
		}
		s, err := c.Auth.CompleteSignIn(ctx, wire.SignInCode{Token: token, DeviceCode: d.DeviceCode})
		switch {
		case err != nil:
			return nil, err
		case s.Token != nil:
			return s.Token, nil
		case s.SlowDown:
			pause += 5 * time.Second // as RFC 8628 requires
		}
	}
}

func (g *Group) logoutCommand() *cobra.Command {
	return &cobra.Command{
		Use:     "logout",
		Short:   "End the sign-in of windrow auth login",
		Long:    "Sign out and revoke the token of your session. Other tokens remain valid.",
		Example: "  windrow auth logout",
		Args:    cli.ArgCount(0, 0),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if !g.app.LoggedIn {
				return g.app.Say(map[string]bool{"signed_out": false}, "you are not signed in")
			}
			c, err := g.app.Connect()
			if err != nil {
				return err
			}
			if err := c.Auth.SignOut(cmd.Context()); err != nil {
				return err
			}
			if err := g.app.ChangeLogins(func(logins map[string]cli.SavedLogin) {
				for server, l := range logins { // order: does not matter
					if l.Token == g.app.Token {
						delete(logins, server)
					}
				}
			}); err != nil {
				return err
			}
			return g.app.Say(map[string]bool{"signed_out": true}, "signed out")
		},
	}
}

func (g *Group) whoamiCommand() *cobra.Command {
	return &cobra.Command{
		Use:     "whoami",
		Short:   "Show your name and your roles",
		Example: "  windrow auth whoami",
		Args:    cli.ArgCount(0, 0),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, _ []string) error {
			i, err := c.Auth.WhoAmI(cmd.Context())
			if err != nil {
				return err
			}
			return g.app.Show(i, func(f *terminal.Fields) {
				f.Add("Name", cmp.Or(i.Name, "nobody in particular: the cluster requires no token"))
				if len(i.Roles) > 0 {
					f.Add("Roles", rolesOf(i.Roles[0].Role, i.Roles[0].Namespaces, i.Roles[1:]))
				}
				f.Add("Expires", g.app.Ago(i.ExpiresAt.Time))
			})
		}),
	}
}

// loginTime is the time for a person to sign in.
const loginTime = 15 * time.Minute

// loginResult is the end of a sign-in in the browser.
type loginResult struct {
	token *wire.Token
	err   error
}

// signInWithBrowser opens a page of the server, and waits until the browser brings a code.
func (g *Group) signInWithBrowser(ctx context.Context, c *windrow.Client, token string) (*wire.Token, error) {
	ctx, cancel := context.WithTimeout(ctx, loginTime)
	defer cancel()
	var listen net.ListenConfig
	ln, err := listen.Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return nil, fmt.Errorf("listen for the browser: %w", err)
	}
	state, userCode, ended := rand.Text(), windrow.NewUserCode(), make(chan loginResult, 1)
	srv := &http.Server{ReadHeaderTimeout: 10 * time.Second, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		query := r.URL.Query()
		if subtle.ConstantTimeCompare([]byte(query.Get("state")), []byte(state)) != 1 {
			http.NotFound(w, r) // another page, or the icon of this one
			return
		}
		s, err := c.Auth.CompleteSignIn(ctx, wire.SignInCode{Token: token, Code: query.Get("code"), UserCode: userCode})
		if err == nil && s.Token == nil {
			err = errors.New("the server sent no token")
		}
		if err != nil {
			sendLoginPage(w, "Sign-in failed", err.Error())
			ended <- loginResult{err: err}
			return
		}
		sendLoginPage(w, "You are signed in", "You can close this page and return to the terminal.")
		ended <- loginResult{token: s.Token}
	})}
	served := make(chan struct{})
	go func() {
		defer close(served)
		_ = srv.Serve(ln) // ends at the shutdown
	}()
	defer func() {
		last, stop := context.WithTimeout(context.WithoutCancel(ctx), time.Second) // the browser gets its page
		defer stop()
		_ = srv.Shutdown(last)
		<-served
	}()
	port := ln.Addr().(*net.TCPAddr).Port //nolint:forcetypeassert // of a TCP listener
	page := c.Auth.SignInURL(token, port, state)
	fmt.Fprintf(g.app.Err, "Sign in on this page, "+
		"which should open in your browser:\n  %s\nThen enter the code %s there.\nThis machine has no browser? Use windrow auth login --device.\n", page, userCode)
	cli.OpenBrowser(ctx, page)
	select {
	case r := <-ended:
		return r.token, r.err
	case <-ctx.Done():
		return nil, fmt.Errorf("wait for the browser: %w", ctx.Err())
	}
}

func sendLoginPage(w http.ResponseWriter, title, text string) {
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.Header().Set("Content-Security-Policy", "default-src 'none'; style-src 'unsafe-inline'")
	w.Header().Set("Connection", "close")
	fmt.Fprintf(w, `<!doctype html><html lang="en"><meta charset="utf-8"><meta name="color-scheme" content="light dark"><title>%[1]s - Windrow</title>
<style>body{font:16px/1.5 system-ui,sans-serif;max-width:32rem;margin:14vh auto 0;padding:0 1rem}</style>
<h1>%[1]s</h1><p>%[2]s</p></html>`, html.EscapeString(title), html.EscapeString(text))
}
