package main

import (
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/windrow-dev/windrow/cluster"
	"github.com/windrow-dev/windrow/cluster/folder"
	"github.com/windrow-dev/windrow/cmd/node/flags"
	"github.com/windrow-dev/windrow/node"
)

// recoverServer helps to continue with one server after the loss of most others. Without
// a name, it shows how new the data of this server is. With the name of this server, it
// prepares its next start. The name prevents two servers from continuing separately if
// somebody runs the same command on all of them.
func recoverServer(cfg *node.Config, name string, out io.Writer) (err error) {
	if _, err := os.Stat(cfg.DataDir); err != nil {
		return fmt.Errorf("there is no data to recover: %w. Use the same options as for a normal start", err)
	}
	dir, err := folder.Open(cfg.DataDir, cfg.NodeID)
	if err != nil {
		return fmt.Errorf("open the data directory: %w", err)
	}
	defer func() { err = errors.Join(err, dir.Close()) }()
	own := dir.NodeID()
	if name == flags.ShowData {
		term, index, err := cluster.LastEntry(dir)
		if err != nil {
			return err
		}
		fmt.Fprintf(out, `Server %s has data up to term %d, index %d.
Compare the remaining servers: the highest term has the newest data. If terms are equal, the highest index counts.
To continue with this server alone, stop all others and add --recover=%s to this command.
`, own, term, index, own)
		return nil
	}
	if name != own {
		return fmt.Errorf("this is server %s: run the command on %s. Then start this server with an empty data directory", own, name)
	}
	addr := cfg.RaftAddrForPeers()
	if err := cluster.RecoverAlone(dir, addr); err != nil {
		return fmt.Errorf("prepare the recovery: %w", err)
	}
	fmt.Fprintf(out, `Server %s will continue alone at %s. Start it as usual.
Then start the other servers with empty data directories and --join %s.
`, own, addr, addr)
	return nil
}
