package cluster

import (
	"context"
	"encoding/binary"
	"fmt"

	"github.com/hashicorp/raft"
)

// confirmTerm returns nil if no server has led in a newer term before the call. For this,
// it asks the other voters for their terms. Raft's VerifyLeader would not be enough: it
// also counts late answers to older heartbeats. After a pause of the process or of the
// network, an old leader would find them and confirm itself.
func (n *Node) confirmTerm(term uint64) error {
	ctx, cancel := context.WithTimeout(n.ctx, readLimit)
	defer cancel()
	voters, asked, agreed := 0, 0, 0
	servers := n.servers()
	answers := make(chan error, len(servers))
	for _, s := range servers {
		if s.Suffrage != raft.Voter {
			continue
		}
		voters++
		if s.ID == n.id {
			agreed++
			continue
		}
		asked++
		n.work.Go(func() { answers <- n.askTerm(ctx, s, term) })
	}
	var last error
	for agreed <= voters/2 {
		if asked == 0 {
			return fmt.Errorf("%w: no majority confirms it: %w", ErrNotLeader, last)
		}
		asked--
		if err := <-answers; err != nil {
			last = err
		} else {
			agreed++
		}
	}
	if n.raft.State() != raft.Leader || n.raft.CurrentTerm() != term { // it has counted itself, and may have voted since
		return ErrNotLeader
	}
	return nil
}

// askTerm returns nil if a voter has not voted in a newer term.
func (n *Node) askTerm(ctx context.Context, s raft.Server, term uint64) error {
	b, err := n.cfg.Net.Call(ctx, string(s.Address), callTerm, nil)
	if err != nil {
		return err
	}
	newest, size := binary.Uvarint(b)
	switch {
	case size <= 0:
		return errWire
	case string(b[size:]) != string(s.ID): // it has lost its disk, and with it its vote
		return fmt.Errorf("server %q has the address of %q", b[size:], s.ID)
	case newest > term:
		return fmt.Errorf("server %q is in term %d", s.ID, newest)
	}
	return nil
}

// serveTerm returns this server's term and id. A server enters a newer term before it votes
// in it.
func (n *Node) serveTerm(context.Context, []byte) ([]byte, error) {
	return append(binary.AppendUvarint(nil, n.raft.CurrentTerm()), n.id...), nil
}
