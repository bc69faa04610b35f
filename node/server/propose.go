package server

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/windrow-dev/windrow/api"
	"github.com/windrow-dev/windrow/cluster"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/peer"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/tracing"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Propose implements endpoint.Proposer. It refuses new work while this node's disk or memory is low.
// The leader checks its own. The state machine checks the token of the request in ctx.
func (s *Server) Propose(ctx context.Context, c command.Command) (command.Result, uint64, error) {
	if r := s.checkSpace(c); r.Code != command.OK {
		return r, s.AppliedIndex(), nil
	}
	if r := s.CheckVersion(c); r.Code != command.OK {
		return r, s.AppliedIndex(), nil
	}
	ctx, span := tracing.Start(ctx, tracing.Internal, "write to log")
	sent := c
	if by := submit.SenderOf(ctx); by.Token != "" {
		sent = &command.Authorized{Token: by.Token, Digest: by.Digest, Command: c}
	}
	r, index, err := s.cluster.Propose(ctx, command.Encode(sent))
	if span != nil {
		span.Set(tracing.String(tracing.Command, strings.TrimPrefix(fmt.Sprintf("%T", c), "*command.")), tracing.Int(tracing.LogIndex, index))
		span.EndWith(err)
	}
	return r, index, APIError(err)
}

// APIError converts an error of the cluster to one that the API knows.
func APIError(err error) error {
	var remote *peer.Error
	switch {
	case err == nil:
		return nil
	case errors.Is(err, command.ErrUnknownOutcome), errors.Is(err, command.ErrNoLeader):
		return err
	case errors.Is(err, cluster.ErrNotLeader), errors.Is(err, cluster.ErrClosed):
		return fmt.Errorf("%w: %w", command.ErrNoLeader, err)
	case errors.Is(err, cluster.ErrTooLarge):
		return &refusal.Error{Code: wire.CodeTooLarge,
			Detail: fmt.Sprintf("the request is too large: %v; the limit is %d KiB. Send less, or pass large values as blobs", err, queue.MaxProposal>>10)}
	case errors.As(err, &remote) && remote.Code == "refused":
		return &refusal.Error{Code: wire.CodeConflict, Detail: "rejected by the cluster: " + remote.Message}
	}
	return err
}

// LeaderProposer implements submit.Proposer.
type LeaderProposer struct{ s *Server }

// AsLeader returns the proposer for the work of the leader.
func (s *Server) AsLeader() LeaderProposer { return LeaderProposer{s} }

// Propose implements submit.Proposer.
func (p LeaderProposer) Propose(ctx context.Context, cmds ...command.Command) ([]command.Result, error) {
	if err := p.s.checkSpaceToLead(cmds); err != nil {
		return nil, err
	}
	raw := make([][]byte, len(cmds))
	for i, c := range cmds {
		if r := p.s.CheckVersion(c); r.Code != command.OK {
			return nil, errors.New(r.Detail)
		}
		raw[i] = command.Encode(c)
	}
	return p.s.cluster.ProposeAsLeader(ctx, raw)
}

// AskLeader lets the leader answer a call, unless this node leads.
func (s *Server) AskLeader(ctx context.Context, method string, request any) (leads bool, err error) {
	l, _ := s.cluster.Leadership()
	if l.Self {
		return true, nil
	}
	if l.Addr == "" {
		return false, command.ErrNoLeader
	}
	body, err := json.Marshal(request)
	if err != nil {
		return false, err
	}
	_, err = s.Net.Call(ctx, l.Addr, method, body)
	return false, leaderError(err)
}

// leaderError converts the error of a call to the leader.
func leaderError(err error) error {
	refused, ok := errors.AsType[*peer.Error](err)
	switch {
	case err == nil:
		return nil
	case ok && refused.Code == peer.CodeUnknownMethod, errors.Is(err, peer.ErrUnreachable): // it is starting or has stopped
		return fmt.Errorf("%w: %w", command.ErrNoLeader, err)
	case ok:
		return &refusal.Error{Code: refused.Code, Detail: refused.Message}
	}
	return fmt.Errorf("%w: %w", command.ErrUnknownOutcome, err)
}

// PeerError converts an error for AskLeader on another server.
func PeerError(err error) error {
	if err == nil {
		return nil
	}
	p := api.Problem(err)
	return &peer.Error{Code: p.Code, Message: p.Detail}
}
