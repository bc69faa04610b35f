package codecmd

import (
	"github.com/spf13/cobra"

	windrow "github.com/windrow-dev/windrow/sdk"
)

// accessFlags declares what the tasks of a component may use.
type accessFlags struct{ connections, secrets, network []string }

func (a *accessFlags) add(cmd *cobra.Command) {
	cmd.Flags().StringArrayVar(&a.connections, "connection", nil, "let a component use the connection `NAME`; repeatable")
	cmd.Flags().StringArrayVar(&a.secrets, "secret", nil, "let a component read the secret `NAME`; repeatable")
	cmd.Flags().StringArrayVar(&a.network, "network", nil, "let a component reach `HOST`, or the whole internet with \"public\"; repeatable")
}

func (a *accessFlags) options() []windrow.PushOption {
	return []windrow.PushOption{windrow.AllowConnections(a.connections...), windrow.AllowSecrets(a.secrets...), windrow.AllowNetwork(a.network...)}
}
