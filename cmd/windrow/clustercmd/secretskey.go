package clustercmd

import (
	"context"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/terminal"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func (g *Group) secretsKeyCommand() *cobra.Command {
	cmd := cli.Parent(&cobra.Command{
		Use:     "secrets-key",
		Short:   "Rotate the key that encrypts secrets",
		Example: "  windrow cluster secrets-key rotate\n  windrow cluster secrets-key list\n  windrow cluster secrets-key delete 08c1e2a4f6d9",
	})
	cmd.AddCommand(g.secretsKeyList(), g.secretsKeyRotate(), g.secretsKeyDelete())
	return cmd
}

func (g *Group) secretsKeyList() *cobra.Command {
	return &cobra.Command{
		Use:     "list",
		Short:   "List the keys, and how many secrets each encrypts",
		Long:    "List the keys, and how many secrets, connections and webhooks each encrypts. The first one encrypts new secrets.",
		Example: "  windrow cluster secrets-key list",
		Args:    cli.ArgCount(0, 0),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, _ []string) error {
			keys, err := c.SecretsKeys.List(cmd.Context())
			if err != nil {
				return err
			}
			if g.app.JSON() {
				return g.app.PrintJSON(keys)
			}
			t := terminal.NewTable("KEY", "ACTIVE", ">SECRETS", "MISSING ON")
			for _, k := range keys.Keys {
				active := ""
				if k.ID == keys.Active {
					active = "yes"
				}
				t.Row(k.ID, active, strconv.Itoa(k.Secrets), strings.Join(k.MissingOn, ","))
			}
			return t.Write(g.app.Out, g.app.Screen)
		}),
	}
}

// keyPoll is the time between requests for the progress of a rotation.
const keyPoll = 500 * time.Millisecond

func (g *Group) secretsKeyRotate() *cobra.Command {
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
		Args:    cli.ArgCount(0, 0),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, _ []string) error {
			keys, err := c.SecretsKeys.Rotate(cmd.Context())
			if err != nil {
				return err
			}
			if keys, err = g.awaitKey(cmd.Context(), c, keys); err != nil {
				return err
			}
			if err := g.app.Say(keys, "key %s encrypts all secrets. Copy the file secrets.key in the data directory of a server to the place where you keep it",
				keys.Active); err != nil {
				return err
			}
			for _, k := range keys.Keys {
				switch {
				case k.ID == keys.Active:
				case k.Secrets > 0:
					g.app.Remark("No server has key %s, which encrypts %d secrets: start the servers with a --secrets-key-file that contains it, or set these secrets again",
						k.ID, k.Secrets)
				default:
					g.app.Remark("To delete the old key, run windrow cluster secrets-key delete %s", k.ID)
				}
			}
			return nil
		}),
	}
}

// awaitKey waits until the active key encrypts all secrets.
func (g *Group) awaitKey(ctx context.Context, c *windrow.Client, keys *wire.SecretsKeys) (*wire.SecretsKeys, error) {
	said := -1
	for keys.Remaining > 0 {
		if keys.Remaining != said {
			said = keys.Remaining
			g.app.Remark("%d secrets remain to be encrypted with key %s", said, keys.Active)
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

func (g *Group) secretsKeyDelete() *cobra.Command {
	return &cobra.Command{
		Use:   "delete KEY",
		Short: "Delete an old key from all servers",
		Long: `Delete an old key from all servers. This fails while any secret is still encrypted with it.
Keep a copy as long as you keep backups from before the rotation.

If the key is also in a --secrets-key-file, delete its line there. Otherwise, the server
loads it again at the next start, but encrypts nothing with it.`,
		Example: "  windrow cluster secrets-key delete 08c1e2a4f6d9",
		Args:    cli.ArgCount(1, 1),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			if err := c.SecretsKeys.Delete(cmd.Context(), args[0]); err != nil {
				return err
			}
			return g.app.Say(map[string]string{"id": args[0]}, "deleted key %s from all servers. If it is also in their --secrets-key-file, replace it there", args[0])
		}),
	}
}
