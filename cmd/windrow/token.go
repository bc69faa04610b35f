package main

import (
	"errors"
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/internal/secretfile"
	windrow "github.com/windrow-dev/windrow/sdk"
)

func tokenCommand(a *app) *cobra.Command {
	cmd := group(&cobra.Command{
		Use:   "token",
		Short: "Manage access tokens",
		Example: `  export WINDROW_TOKEN=$(windrow auth token create ci --role developer --namespaces sales --expires 90d)
  windrow auth token list
  windrow auth token revoke ci`,
	})
	cmd.AddCommand(tokenCreate(a), tokenList(a), tokenRevoke(a), tokenRotate(a))
	return cmd
}

func tokenRotate(a *app) *cobra.Command {
	return &cobra.Command{
		Use:   "rotate",
		Short: "Replace the administrator's token on all nodes",
		Long: `Replace the administrator's token on all nodes. The old token stops working immediately.
With --token-file, the new token replaces the old one in that file. Otherwise it is printed.`,
		Example: "  windrow auth token rotate --token-file admin.token\n  export WINDROW_TOKEN=$(windrow auth token rotate)",
		Args:    want(0, 0),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, _ []string) error {
			token := windrow.NewToken()
			if a.tokenFile == "" {
				if err := c.Tokens.RotateAdmin(cmd.Context(), token); err != nil {
					return perhapsRotated(err, "it is "+token)
				}
				return a.say(map[string]string{"token": token}, "%s", token)
			}
			// The new token must be on disk before the cluster refuses the old
			// one.
			next := a.tokenFile + ".new"
			if err := secretfile.Replace(next, token+"\n"); err != nil {
				return fmt.Errorf("write the new token: %w", err)
			}
			if err := c.Tokens.RotateAdmin(cmd.Context(), token); notRotated(err) {
				return errors.Join(err, os.Remove(next))
			} else if err != nil {
				return perhapsRotated(err, "it is in "+next)
			}
			if err := os.Rename(next, a.tokenFile); err != nil {
				return fmt.Errorf("the new token is in %s: %w", next, err)
			}
			return a.say(map[string]string{"token_file": a.tokenFile}, "the new token is in %s", a.tokenFile)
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
	return withHint(err, "The cluster may already require the new token: "+where)
}
