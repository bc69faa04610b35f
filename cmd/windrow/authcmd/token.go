package authcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/terminal"
	"github.com/windrow-dev/windrow/internal/secretfile"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func (g *Group) tokenCommand() *cobra.Command {
	cmd := cli.Parent(&cobra.Command{
		Use:   "token",
		Short: "Manage access tokens",
		Example: `  export WINDROW_TOKEN=$(windrow auth token create ci --role developer --namespaces sales --expires 90d)
  windrow auth token list
  windrow auth token revoke ci`,
	})
	cmd.AddCommand(g.tokenCreate(), g.tokenList(), g.tokenRevoke(), g.tokenRotate())
	return cmd
}

func (g *Group) tokenRotate() *cobra.Command {
	return &cobra.Command{
		Use:   "rotate",
		Short: "Replace the administrator's token on all nodes",
		Long: `Replace the administrator's token on all nodes. The old token stops working immediately.
With --token-file, the new token replaces the old one in that file. Otherwise it is printed.`,
		Example: "  windrow auth token rotate --token-file admin.token\n  export WINDROW_TOKEN=$(windrow auth token rotate)",
		Args:    cli.ArgCount(0, 0),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, _ []string) error {
			token := windrow.NewToken()
			if g.app.TokenFile == "" {
				if err := c.Tokens.RotateAdmin(cmd.Context(), token); err != nil {
					return perhapsRotated(err, "it is "+token)
				}
				return g.app.Say(map[string]string{"token": token}, "%s", token)
			}
			// The new token must be on disk before the cluster refuses the old
			// one.
			next := g.app.TokenFile + ".new"
			if err := secretfile.Replace(next, token+"\n"); err != nil {
				return fmt.Errorf("write the new token: %w", err)
			}
			if err := c.Tokens.RotateAdmin(cmd.Context(), token); notRotated(err) {
				return errors.Join(err, os.Remove(next))
			} else if err != nil {
				return perhapsRotated(err, "it is in "+next)
			}
			if err := os.Rename(next, g.app.TokenFile); err != nil {
				return fmt.Errorf("the new token is in %s: %w", next, err)
			}
			return g.app.Say(map[string]string{"token_file": g.app.TokenFile}, "the new token is in %s", g.app.TokenFile)
		}),
	}
}

// notRotated reports whether an error proves that the old token is still valid.
func notRotated(err error) bool {
	var refused *windrow.APIError
	if unreachable, ok := errors.AsType[*windrow.UnreachableError](err); ok {
		return !unreachable.Unknown
	}
	return errors.As(err, &refused) && refused.Status < 500
}

// perhapsRotated adds the location of the new token to an error, unless the old
// one is still valid. Only this file contains the new token.
func perhapsRotated(err error, where string) error {
	if notRotated(err) {
		return err
	}
	return cli.WithHint(err, "The cluster may already require the new token: "+where)
}

var roles = []string{"viewer", "submitter", "developer", "operator", "namespace_admin", "cluster_admin", "metrics"}

func (g *Group) tokenCreate() *cobra.Command {
	settings := wire.TokenSettings{}
	expires := ""
	cmd := &cobra.Command{
		Use:   "create NAME",
		Short: "Create a token and print it",
		Long: `Create a token and print it. The cluster stores only its hash, so it cannot show it again.

Roles: viewer reads; submitter also starts tasks; developer also uploads modules and changes
workflows; operator manages queues instead of code; namespace_admin does everything in its
namespaces; cluster_admin does everything; metrics only reads /metrics, for Prometheus.`,
		Example: `  windrow auth token create ci --role developer --namespaces sales --expires 90d
  windrow auth token create ann-laptop --role viewer --namespaces '*'
  windrow auth token create prometheus --role metrics > prometheus.token`,
		Args: cli.ArgCount(1, 1),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			if settings.Role == "" {
				return cli.Usagef("--role is missing: use one of %s", strings.Join(roles, ", "))
			}
			settings.Token, settings.Name = windrow.NewToken(), args[0]
			if len(settings.Namespaces) == 0 && settings.Role != "cluster_admin" && settings.Role != "metrics" {
				settings.Namespaces = []string{cmp.Or(g.app.Namespace, "default")}
			}
			if expires != "" {
				e, err := wire.ParseExpires(expires)
				if err != nil {
					return cli.Usagef("--expires: %v", err)
				}
				settings.Expires = &e
			}
			t, err := c.Tokens.Create(cmd.Context(), settings)
			if err != nil {
				return err
			}
			return g.app.Say(struct {
				*wire.Token
				Text string `json:"token"`
			}{t, settings.Token}, "%s", settings.Token)
		}),
	}
	f := cmd.Flags()
	f.StringVar(&settings.Role, "role", "", "`ROLE`: "+strings.Join(roles, ", "))
	f.StringSliceVar(&settings.Namespaces, "namespaces", nil, "`NAMESPACES` that the token gives access to, '*' for all (default: the value of --namespace)")
	f.StringSliceVar(&settings.Rights, "allow", nil, "`PERMISSIONS` to grant in addition to the role: upload, connections, records")
	f.StringVar(&expires, "expires", "", "`TIME` when the token expires, or a duration such as 90d")
	cli.Complete(cmd, "role", roles...)
	cli.Complete(cmd, "allow", "upload", "connections", "records")
	return cmd
}

func (g *Group) tokenList() *cobra.Command {
	return &cobra.Command{
		Use:     "list",
		Short:   "List tokens",
		Long:    "List the tokens whose permissions do not exceed yours. LAST USED can be up to 10 minutes old.",
		Example: "  windrow auth token list",
		Args:    cli.ArgCount(0, 0),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, _ []string) error {
			t := terminal.NewTable("NAME", "ID", "ROLE", "NAMESPACES", "LAST USED", "EXPIRES", "CREATED")
			return cli.ShowList(g.app, c.Tokens.List(cmd.Context()), 0, t, func(k wire.Token) []string {
				role, namespaces := strings.Join(append([]string{k.Role}, k.Rights...), "+"), slices.Clone(k.Namespaces)
				for _, more := range k.MoreRoles {
					role, namespaces = role+","+more.Role, append(namespaces, more.Namespaces...)
				}
				return []string{k.Name, k.ID, role, terminal.Short(strings.Join(namespaces, ","), 40), g.app.Ago(k.LastUsedAt.Time), g.app.Ago(k.ExpiresAt.Time),
					g.app.Ago(k.CreatedAt.Time)}
			})
		}),
	}
}

func tokenNames(ctx context.Context, c *windrow.Client) iter.Seq2[string, error] {
	return cli.Pick(c.Tokens.List(ctx), func(t wire.Token) []string { return []string{t.Name} })
}

func (g *Group) tokenRevoke() *cobra.Command {
	return &cobra.Command{
		Use:   "revoke TOKEN",
		Short: "Revoke a token by its name or id",
		Long: `Revoke a token by its name or id. Within a second, all nodes reject it and close its open
streams. This also revokes the tokens that it has created.

If you name a user, this ends all their sessions and revokes the tokens that they created.
They can sign in again unless you also disable them at the identity provider.`,
		Example:           "  windrow auth token revoke ci\n  windrow auth token revoke ann@example.com",
		Args:              cli.ArgCount(1, 1),
		ValidArgsFunction: g.app.CompleteFirst(tokenNames),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			ids, err := findTokens(cmd.Context(), c, args[0])
			if err != nil {
				return err
			}
			for _, id := range ids {
				if err := c.Tokens.Revoke(cmd.Context(), id); err != nil {
					return err
				}
			}
			return g.app.Say(map[string]string{"id": strings.Join(ids, ",")}, "revoked token %s", args[0])
		}),
	}
}

// findTokens returns the id of the token with a name or id. Only a person can have several
// tokens with one name: one for each sign-in. If these have ended, it finds the tokens that the person has created.
func findTokens(ctx context.Context, c *windrow.Client, text string) ([]string, error) {
	var ids, created []string
	people := true
	for t, err := range c.Tokens.List(ctx) {
		switch {
		case err != nil:
			return nil, err
		case t.ID == text:
			return []string{t.ID}, nil
		case t.Name == text:
			ids, people = append(ids, t.ID), people && t.Person
		case t.CreatedBy == text && text != "admin" && !strings.HasPrefix(text, "token:"):
			created = append(created, t.ID)
		}
	}
	switch {
	case len(ids) == 0 && len(created) > 0:
		return created, nil
	case len(ids) == 0:
		return []string{text}, nil // the server says that there is none
	case len(ids) == 1 || people:
		return ids, nil
	}
	return nil, fmt.Errorf("%d tokens have the name %s: use one of the ids %s", len(ids), text, strings.Join(ids, ", "))
}
