package main

import (
	"context"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func secretsKeyCommand(a *app) *cobra.Command {
	cmd := group(&cobra.Command{
		Use:     "secrets-key",
		Short:   "Rotate the key that encrypts secrets",
		Example: "  windrow cluster secrets-key rotate\n  windrow cluster secrets-key list\n  windrow cluster secrets-key delete 08c1e2a4f6d9",
	})
	cmd.AddCommand(secretsKeyList(a), secretsKeyRotate(a), secretsKeyDelete(a))
	return cmd
}

func secretsKeyList(a *app) *cobra.Command {
	return &cobra.Command{
		Use:     "list",
		Short:   "List the keys, and how many secrets each encrypts",
		Long:    "List the keys, and how many secrets, connections and webhooks each encrypts. The first one encrypts new secrets.",
		Example: "  windrow cluster secrets-key list",
		Args:    want(0, 0),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, _ []string) error {
			keys, err := c.SecretsKeys.List(cmd.Context())
			if err != nil {
				return err
			}
			if a.json() {
				return a.printJSON(keys)
			}
			t := newTable("KEY", "ACTIVE", ">SECRETS", "MISSING ON")
			for _, k := range keys.Keys {
				active := ""
				if k.ID == keys.Active {
					active = "yes"
				}
				t.row(k.ID, active, strconv.Itoa(k.Secrets), strings.Join(k.MissingOn, ","))
			}
			return t.write(a.out, a.screen)
		}),
	}
}

// keyPoll is the time between requests for the progress of a rotation.
const keyPoll = 500 * time.Millisecond

func secretsKeyRotate(a *app) *cobra.Command {
	return &cobra.Command{
		Use:   "rotate",
		Short: "Replace the key that encrypts secrets",
		Long: `Replace the key that encrypts secrets, while the cluster runs. All servers store a new key in
the file secrets.key in their data directory, and never change their --secrets-key-file.
Then the cluster encrypts all secrets again. The command waits for this. If you interrupt
it, the cluster continues.

Afterwards, copy secrets.key to the place where you keep it: backups from now on need the
new key. Older backups need the old one.

The command also gives all keys in use to servers that lack them, for example after a disk
was replaced.`,
		Example: "  windrow cluster secrets-key rotate",
		Args:    want(0, 0),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, _ []string) error {
			keys, err := c.SecretsKeys.Rotate(cmd.Context())
			if err != nil {
				return err
			}
			if keys, err = a.awaitKey(cmd.Context(), c, keys); err != nil {
				return err
			}
			if err := a.say(keys, "key %s encrypts all secrets. Copy the file secrets.key in the data directory of a server to the place where you keep it",
				keys.Active); err != nil {
				return err
			}
			for _, k := range keys.Keys {
				switch {
				case k.ID == keys.Active:
				case k.Secrets > 0:
					a.remark("No server has key %s, which encrypts %d secrets: start the servers with a --secrets-key-file that contains it, or set these secrets again",
						k.ID, k.Secrets)
				default:
					a.remark("To delete the old key, run windrow cluster secrets-key delete %s", k.ID)
				}
			}
			return nil
		}),
	}
}

// awaitKey waits until the active key encrypts all secrets.
func (a *app) awaitKey(ctx context.Context, c *windrow.Client, keys *wire.SecretsKeys) (*wire.SecretsKeys, error) {
	said := -1
	for keys.Remaining > 0 {
		if keys.Remaining != said {
			said = keys.Remaining
			a.remark("%d secrets remain to be encrypted with key %s", said, keys.Active)
		}
		select {
		case <-time.After(keyPoll):
		case <-ctx.Done():
			return nil, ctx.Err()
		}
		var err error
		if keys, err = c.SecretsKeys.List(ctx); err != nil {
			return nil, err
		}
	}
	return keys, nil
}

func secretsKeyDelete(a *app) *cobra.Command {
	return &cobra.Command{
		Use:   "delete KEY",
		Short: "Delete an old key from all servers",
		Long: `Delete an old key from all servers. The cluster refuses this while the key encrypts secrets.
Keep a copy as long as you keep backups from before the rotation.

If the key is also in a --secrets-key-file, delete its line there. Otherwise, the server
loads it again at the next start, but encrypts nothing with it.`,
		Example: "  windrow cluster secrets-key delete 08c1e2a4f6d9",
		Args:    want(1, 1),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			if err := c.SecretsKeys.Delete(cmd.Context(), args[0]); err != nil {
				return err
			}
			return a.say(map[string]string{"id": args[0]}, "deleted key %s from all servers. If it is also in their --secrets-key-file, replace it there", args[0])
		}),
	}
}
