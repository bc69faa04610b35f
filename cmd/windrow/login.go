package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func authCommand(a *app) *cobra.Command {
	cmd := group(&cobra.Command{
		Use:     "auth",
		Short:   "Sign in and out, and manage access tokens",
		Example: "  windrow auth login\n  windrow auth token list",
	})
	cmd.AddCommand(loginCommand(a), logoutCommand(a), whoamiCommand(a), tokenCommand(a))
	return cmd
}

func loginCommand(a *app) *cobra.Command {
	device := false
	cmd := &cobra.Command{
		Use:   "login",
		Short: "Sign in with the browser",
		Long: `Sign in with the browser, at the OpenID Connect provider of the cluster. There, enter the code
that this command shows. Further commands for the same server use this sign-in until it expires,
unless they have a token.`,
		Example: `  windrow auth login
  windrow auth login --device   # on a machine without a browser`,
		Args: want(0, 0),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if _, err := readLogins(); err != nil { // the login could not be stored in the end
				return err
			}
			c, err := a.connect()
			if err != nil {
				return err
			}
			provider, err := c.Auth.SignInProvider(cmd.Context())
			if err != nil {
				return err
			}
			if provider == "" {
				return withHint(errors.New("nobody can sign in at this cluster"), "Use a token, or start the servers with --oidc-issuer.")
			}
			text := windrow.NewToken()
			sign := a.signInWithBrowser
			if device {
				sign = a.signInWithDevice
			}
			t, err := sign(cmd.Context(), c, text)
			if err != nil {
				return err
			}
			return a.saveLogin(text, t)
		},
	}
	cmd.Flags().BoolVar(&device, "device", false, "show a code that you enter in a browser on another device")
	return cmd
}

// saveLogin stores a login for all given servers, which belong to one cluster.
func (a *app) saveLogin(text string, t *wire.Token) error {
	login := savedLogin{Token: text, Name: t.Name, ExpiresAt: t.ExpiresAt.Time}
	err := a.changeLogins(func(logins map[string]savedLogin) {
		for _, server := range a.serverNames() {
			logins[server] = login
		}
	})
	if err != nil {
		return err
	}
	if a.token != "" && !a.loggedIn {
		fmt.Fprintln(a.errs, "Commands with --token, --token-file or WINDROW_TOKEN use that token instead of this sign-in.")
	}
	return a.say(t, "signed in as %s with the role %s, until %s", t.Name, rolesOf(t.Role, t.Namespaces, t.MoreRoles), t.ExpiresAt.Local().Format(time.DateTime))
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
func (a *app) signInWithDevice(ctx context.Context, c *windrow.Client, token string) (*wire.Token, error) {
	d, err := c.Auth.StartDeviceSignIn(ctx)
	if err != nil {
		return nil, err
	}
	fmt.Fprintf(a.errs, "Open this page on any device, and enter the code %s:\n  %s\n", clean(d.UserCode), clean(cmp.Or(d.FullURL, d.URL)))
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

func logoutCommand(a *app) *cobra.Command {
	return &cobra.Command{
		Use:     "logout",
		Short:   "End the sign-in of windrow auth login",
		Long:    "End the sign-in of windrow auth login, and revoke its token. Other tokens stay.",
		Example: "  windrow auth logout",
		Args:    want(0, 0),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if !a.loggedIn {
				return a.say(map[string]bool{"signed_out": false}, "you are not signed in")
			}
			c, err := a.connect()
			if err != nil {
				return err
			}
			if err := c.Auth.SignOut(cmd.Context()); err != nil {
				return err
			}
			if err := a.changeLogins(func(logins map[string]savedLogin) {
				for server, l := range logins { // order: does not matter
					if l.Token == a.token {
						delete(logins, server)
					}
				}
			}); err != nil {
				return err
			}
			return a.say(map[string]bool{"signed_out": true}, "signed out")
		},
	}
}

func whoamiCommand(a *app) *cobra.Command {
	return &cobra.Command{
		Use:     "whoami",
		Short:   "Show your name and your roles",
		Example: "  windrow auth whoami",
		Args:    want(0, 0),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, _ []string) error {
			i, err := c.Auth.WhoAmI(cmd.Context())
			if err != nil {
				return err
			}
			return a.show(i, func(f *fields) {
				f.add("Name", cmp.Or(i.Name, "nobody in particular: the cluster requires no token"))
				if len(i.Roles) > 0 {
					f.add("Roles", rolesOf(i.Roles[0].Role, i.Roles[0].Namespaces, i.Roles[1:]))
				}
				f.add("Expires", ago(a.now(), i.ExpiresAt.Time))
			})
		}),
	}
}
