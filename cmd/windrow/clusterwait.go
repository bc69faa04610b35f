package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// askClusterEvery is the time between two looks at the cluster.
const askClusterEvery = 200 * time.Millisecond

func clusterWait(a *app) *cobra.Command {
	timeout := 5 * time.Minute
	cmd := &cobra.Command{
		Use:   "wait",
		Short: "Wait until all servers run and have all data",
		Long: `Wait until the cluster has a leader, and each server votes and has all data of the time
when the command started. Use it after you have started, upgraded or replaced a server,
before you continue with the next one.`,
		Example: "  windrow cluster wait\n  windrow cluster wait --timeout 1h",
		Args:    want(0, 0),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, _ []string) error {
			ctx, cancel := context.WithTimeout(cmd.Context(), timeout)
			defer cancel()
			s, err := a.waitForServers(ctx, c)
			if err != nil {
				return err
			}
			return a.showCluster(s)
		}),
	}
	cmd.Flags().DurationVar(&timeout, "timeout", timeout, "give up after this `DURATION`")
	return cmd
}

// waitForServers returns the status of the cluster once all servers are ready. Until then,
// it prints what it waits for. A new cluster stores the administrator's token just after it
// has a leader, so even a refused token is no reason to give up.
func (a *app) waitForServers(ctx context.Context, c *windrow.Client) (*wire.Cluster, error) {
	var known uint64 // the index that all servers must reach
	reason := ""
	for {
		s, err := c.Cluster.Get(ctx)
		if err == nil {
			known = cmp.Or(known, s.Index)
			err = unready(s, known)
		}
		if err == nil {
			return s, nil
		}
		if ctx.Err() == nil && err.Error() != reason {
			reason = err.Error()
			fmt.Fprintln(a.errs, "waiting:", clean(reason))
		}
		select {
		case <-time.After(askClusterEvery):
		case <-ctx.Done():
			if errors.Is(ctx.Err(), context.DeadlineExceeded) {
				return nil, failCheck(fmt.Errorf("the cluster is not ready: %s", cmp.Or(reason, err.Error())))
			}
			return nil, ctx.Err()
		}
	}
}

// unready returns an error that names a server that is not ready, or nil.
func unready(s *wire.Cluster, index uint64) error {
	if s.Leader == "" {
		return errors.New("the cluster has no leader")
	}
	for _, n := range s.Nodes {
		switch {
		case n.Role == "worker":
		case n.State == "unreachable":
			return fmt.Errorf("%s does not answer", n.ID)
		case n.Problem != "":
			return fmt.Errorf("%s: %s", n.ID, n.Problem)
		case !n.Voter || n.Index < index:
			return fmt.Errorf("%s does not have all data yet", n.ID)
		}
	}
	return nil
}
