package server

import (
	"context"
	"fmt"
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/node/resources"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// checkSpace refuses commands with new work or data while this node's disk or memory is low.
// Commands that finish work are accepted.
func (s *Server) checkSpace(c command.Command) command.Result {
	if !command.IsNewWork(c) || isOfAttempt(c) {
		return command.Result{}
	}
	if why := s.Disk.LowDisk(); why != "" {
		return command.Result{Code: wire.CodeDiskFull, Detail: "nothing was changed: " + why}
	}
	return s.checkMemory(c)
}

// isOfAttempt reports whether a command stores data that a running task needs to finish.
func isOfAttempt(c command.Command) bool {
	switch c := c.(type) {
	case *command.SaveTaskCheckpoint:
		return true
	case *command.ChangeState:
		return !c.ID.IsZero()
	}
	return false
}

// callLowDisk asks a server why it refuses new work. The answer is empty if it does not.
const callLowDisk = "node.lowdisk"

// CheckSpaceForUpload checks the disk space of this server and of the leader, which
// receives a copy. A leader that does not answer in time counts as having space.
func (s *Server) CheckSpaceForUpload(ctx context.Context) error {
	if err := s.Disk.CheckSpace(); err != nil {
		return err
	}
	l, _ := s.cluster.Leadership()
	if l.Self || l.ID == "" {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	why, _ := s.Net.Call(ctx, l.Addr, callLowDisk, nil)
	return resources.RefuseData(string(why))
}

func (s *Server) answerLowDisk(context.Context, []byte) ([]byte, error) {
	return []byte(s.Disk.LowDisk()), nil
}

// checkSpaceToLead checks the disk and the memory for commands of the leader. Parts of accepted
// runs always pass. After an error, ticks and backfills wait until there is enough
// space.
func (s *Server) checkSpaceToLead(cmds []command.Command) error {
	for _, c := range cmds {
		if _, part := c.(*command.Stage); !part && s.checkSpace(c).Code != command.OK {
			return submit.ErrNoRoom
		}
	}
	return nil
}

// check checks a command of another node on the leader.
func (s *Server) check(cmd []byte) command.Result {
	c, err := command.Decode(cmd)
	if err != nil {
		return command.Result{Code: command.CodeVersion, Detail: fmt.Sprintf("the leader %s cannot read the command: %v", s.ID, err)}
	}
	if r := s.CheckVersion(c); r.Code != command.OK {
		return r
	}
	return s.checkSpace(c)
}
