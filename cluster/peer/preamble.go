package peer

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"time"
)

// Kinds of connections. The kind is the first byte of a connection.
const (
	raftStream byte = 'R'
	peerStream byte = 'P' // calls and small messages, such as heartbeats
	bulkStream byte = 'B' // large transfers, which must not delay those
)

// Protocol versions. With TLS, certificates authenticate both ends, and the
// first version is used. Without TLS, both ends prove the peer secret with the
// second one. So a new version adds two.
const (
	protocol       = 7
	protocolSecret = protocol + 1
)

// Answers of the listener to a preamble.
const (
	welcome byte = iota
	otherCluster
	otherProtocol
	proveSecret
	otherSecret
	otherRole
)

// ErrOtherCluster reports that the node at an address belongs to another
// cluster.
var ErrOtherCluster = errors.New("the node at this address belongs to another cluster")

// errProtocol reports that the node at an address refused the protocol version.
var errProtocol = errors.New("the node at this address rejected the protocol: run the same version on all nodes")

// ClusterID identifies a cluster. It is zero for a node that has not joined one
// yet.
type ClusterID [16]byte

// preamble is the first message of every connection. It names the kind of
// connection, the protocol version, the cluster and the calling node.
type preamble struct {
	kind    byte
	version byte
	cluster ClusterID
	node    string
}

const handshakeTime = 5 * time.Second

func (p preamble) write(w io.Writer) error {
	b := append([]byte{p.kind, p.version}, p.cluster[:]...)
	b = append(b, byte(len(p.node)))
	b = append(b, p.node...)
	_, err := w.Write(b)
	return err
}

func (p preamble) bytes() []byte {
	var b bytes.Buffer
	_ = p.write(&b) // cannot fail
	return b.Bytes()
}

func readPreamble(r io.Reader) (preamble, error) {
	var head [2 + 16 + 1]byte
	if _, err := io.ReadFull(r, head[:1]); err != nil {
		return preamble{}, err
	}
	if head[0] != raftStream && head[0] != peerStream && head[0] != bulkStream {
		return preamble{}, fmt.Errorf("first byte %#x: not a Windrow node", head[0])
	}
	if _, err := io.ReadFull(r, head[1:]); err != nil {
		return preamble{}, err
	}
	p := preamble{kind: head[0], version: head[1], cluster: ClusterID(head[2:18])}
	name := make([]byte, head[18])
	if _, err := io.ReadFull(r, name); err != nil {
		return preamble{}, err
	}
	p.node = string(name)
	return p, nil
}

// greet performs the caller's side of the handshake. The version in the
// preamble decides whether both ends prove the peer secret.
func greet(conn net.Conn, p preamble, secret []byte, limit time.Duration) error {
	if err := conn.SetDeadline(time.Now().Add(limit)); err != nil {
		return err
	}
	if err := p.write(conn); err != nil {
		return fmt.Errorf("handshake: %w", err)
	}
	var answer [1]byte
	if _, err := io.ReadFull(conn, answer[:]); err != nil {
		return fmt.Errorf("handshake: %w", err)
	}
	switch {
	case answer[0] == otherProtocol:
		return errProtocol
	case answer[0] == proveSecret && p.version == protocolSecret:
		proof := proofs{secret: secret, preamble: p.bytes(), addr: conn.RemoteAddr().String()}
		verdict, err := proof.prove(conn)
		if err != nil {
			return fmt.Errorf("handshake: %w", err)
		}
		answer[0] = verdict
	case p.version == protocolSecret: // the listener must prove the secret, too
		return fmt.Errorf("handshake: %w", ErrOtherSecret)
	}
	switch answer[0] {
	case welcome:
		return conn.SetDeadline(time.Time{})
	case otherCluster:
		return ErrOtherCluster
	case otherRole:
		return errors.New("the node at this address rejected this node's certificate: servers need one with the name windrow://server")
	default:
		return errProtocol
	}
}

// rules holds the listener's requirements for a caller.
type rules struct {
	own     ClusterID
	secrets [][]byte // the caller must prove one of them; nil if TLS has authenticated it
	role    Role     // of the caller
}

// receive performs the listener's side of the handshake.
func receive(conn net.Conn, r rules) (preamble, error) {
	if err := conn.SetDeadline(time.Now().Add(handshakeTime)); err != nil {
		return preamble{}, err
	}
	p, err := readPreamble(conn)
	if err != nil {
		return p, err
	}
	verdict := func(answer byte) []byte { return []byte{answer} }
	switch {
	case r.secrets != nil && p.version == protocolSecret:
		proof := proofs{preamble: p.bytes(), addr: conn.LocalAddr().String()}
		if err := proof.challenge(conn, r.secrets); err != nil {
			return p, err
		}
		verdict = proof.verdict
	case r.secrets != nil && p.version == protocol:
		_, _ = conn.Write([]byte{otherProtocol}) // the caller is refused in any case
		return p, errNoProof
	case p.version != protocol:
		_, _ = conn.Write([]byte{otherProtocol})
		return p, fmt.Errorf("node %q uses protocol %d", p.node, p.version)
	}
	answer, err := r.check(p)
	if _, werr := conn.Write(verdict(answer)); err == nil {
		err = werr
	}
	if err != nil {
		return p, err
	}
	return p, conn.SetDeadline(time.Time{})
}

// errNoProof reports that a caller has not proved the peer secret.
var errNoProof = errors.New("the caller sent no proof of the peer secret")

var errRaftWorker = errors.New("a worker certificate was used for Raft")

// check refuses callers of other clusters, and workers that open Raft
// connections. Access decides what a caller without a cluster may use.
func (r rules) check(p preamble) (answer byte, err error) {
	switch {
	case p.kind == raftStream && r.role != RoleServer:
		return otherRole, errRaftWorker
	case r.own == ClusterID{} || r.own == p.cluster:
		return welcome, nil
	case p.cluster != ClusterID{}:
		return otherCluster, fmt.Errorf("node %q belongs to another cluster", p.node)
	case p.kind == raftStream:
		return otherCluster, fmt.Errorf("node %q sends Raft messages but belongs to no cluster", p.node)
	}
	return welcome, nil
}
