package node

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/builtin"
)

// installBuiltin stores the module of the built-in tasks if the cluster has none, or an
// older one. It reports false if the module has no such task.
func (n *Node) installBuiltin(ctx context.Context, task string) (known bool, err error) {
	if !builtin.Has(task) {
		return false, nil
	}
	driver, revision := builtin.Driver()
	if d, ok := n.server.Document(command.KindModule, "", queue.Builtin, 0); ok && d.Attributes.Revision >= revision {
		return true, nil
	}
	if err := n.putBuiltin(ctx, driver, revision); err != nil {
		return true, fmt.Errorf("store the built-in tasks: %w", err)
	}
	return true, nil
}

func (n *Node) putBuiltin(ctx context.Context, driver string, revision uint32) error {
	ctx = submit.WithSender(ctx, submit.Sender{}) // they belong to no tenant
	archive, err := builtin.Archive(driver)
	if err != nil {
		return err
	}
	info := builtin.Document(archive)
	if _, _, err := n.server.Put(ctx, bytes.NewReader(archive), info.Digest); err != nil {
		return err
	}
	put := &command.PutDocument{Kind: command.KindModule, Name: queue.Builtin, Digest: info.Digest, Attributes: command.Attributes{Revision: revision}}
	if put.Body, err = json.Marshal(&info); err != nil {
		return err
	}
	for i := range info.Tasks {
		put.Attributes.Tasks = append(put.Attributes.Tasks, info.Tasks[i].Name)
	}
	r, index, err := n.server.Propose(ctx, put)
	if err == nil {
		err = endpoint.Refused(&r)
	}
	if err != nil {
		return err
	}
	_, err = n.server.Sync(ctx, index, endpoint.Stale)
	return err
}

// upgradeBuiltin replaces the module of the built-in tasks by that of this program, if the
// cluster has an older one. Runs that have started keep theirs.
func (n *Node) upgradeBuiltin(ctx context.Context) {
	retryUntilDone(ctx, func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, time.Minute)
		defer cancel()
		if err := n.server.CatchUp(ctx); err != nil {
			return err
		}
		if _, used := n.server.Document(command.KindModule, "", queue.Builtin, 0); !used {
			return nil
		}
		_, err := n.installBuiltin(ctx, builtin.Read().Tasks[0].Name)
		return err
	}, func(err error) { n.log.Warn("failed to upgrade the built-in tasks, retrying", "err", err) })
}
