package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/windrow-dev/windrow/cluster/peer"
	"github.com/windrow-dev/windrow/internal/connlimit"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// callExamine asks a node to examine itself.
const callExamine = "node.examine"

// examination is what a node finds out about itself.
type examination struct {
	Node     string         `json:"node"`
	Version  string         `json:"version"`
	Time     int64          `json:"time"` // of its clock, in Unix nanoseconds
	Findings []wire.Finding `json:"findings"`
}

// add adds a finding about the node.
func (e *examination) add(severity, about, fix, format string, args ...any) {
	e.Findings = append(e.Findings, wire.Finding{Severity: severity, Node: e.Node, About: about, Text: fmt.Sprintf(format, args...), Fix: fix})
}

// offerExamination starts to answer callExamine. It needs all parts that examine reads.
func (n *node) offerExamination(context.Context) error {
	n.net.HandleCall(callExamine, func(context.Context, []byte) ([]byte, error) { return json.Marshal(n.examine()) })
	return nil
}

// examine looks for problems of this node.
func (n *node) examine() *examination {
	e := &examination{Node: n.folder.NodeID(), Version: release}
	n.examineDisk(e)
	n.examineCertificate(e)
	n.examineAccess(e)
	if files := connlimit.OpenFiles(); files < connlimit.FewFiles {
		e.add(wire.SeverityWarning, "limits", "Raise the limit with ulimit -n, or LimitNOFILE= in the systemd unit.",
			"The node can open only %d files, so it can serve only %d clients at the same time.", files, connlimit.Share(files))
	}
	if len(n.missing) > 0 {
		e.add(wire.SeverityWarning, "sandbox", "Use Linux 5.13 or newer, and a container runtime that permits these layers. Until then, run only trusted modules.",
			"The sandbox for tasks is weak: it lacks %s.", strings.Join(n.missing, " and "))
	}
	if n.cluster != nil {
		n.examineServer(e)
		n.examineBackups(e)
	}
	e.Time = time.Now().UnixNano() // last, because the caller compares it with the time of the answer
	return e
}

// Limits for the time of a write with fsync. Each accepted task waits for one.
const (
	slowSync     = 25 * time.Millisecond
	verySlowSync = 200 * time.Millisecond
	syncTries    = 9
)

func (n *node) examineDisk(e *examination) {
	switch s := n.disk.space(); {
	case s.Low:
		e.add(wire.SeverityError, "disk", "Free some space, or lower --min-free-disk.", "The node refuses new work, because only %s of disk space are free. It needs %s.", mib(s.Free), mib(s.Limit))
	case s.Free < 2*s.Limit:
		e.add(wire.SeverityWarning, "disk", "Free some space, or use a larger disk.", "The disk is almost full: %s are free. Below %s, the node refuses new work.", mib(s.Free), mib(s.Limit))
	}
	if n.cluster == nil {
		return // a worker syncs nothing
	}
	took, err := measureSync(n.folder.Path())
	switch {
	case err != nil:
		e.add(wire.SeverityError, "disk", "Check the disk and the permissions of the data directory.", "The node cannot write to its data directory: %v", err)
	case took > slowSync:
		severity := wire.SeverityWarning
		if took > verySlowSync {
			severity = wire.SeverityError
		}
		e.add(severity, "disk", "Use a local SSD for the data directory, and nothing else that writes much to it.",
			"The disk is slow: a write with fsync takes %s, and each accepted task waits for one.", took.Round(time.Millisecond))
	}
}

// measureSync returns the median time for writing and syncing a small file.
func measureSync(dir string) (median time.Duration, err error) {
	f, err := os.CreateTemp(dir, "examine-*")
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, f.Close(), os.Remove(f.Name())) }()
	times := make([]time.Duration, syncTries)
	for i := range times {
		began := time.Now()
		if _, err := f.Write(make([]byte, 4<<10)); err != nil {
			return 0, err
		}
		if err := f.Sync(); err != nil {
			return 0, err
		}
		times[i] = time.Since(began)
	}
	slices.Sort(times)
	return times[len(times)/2], nil
}

func (n *node) examineCertificate(e *examination) {
	const renew = "Renew the certificate with windrow tls init. The node uses the new file without a restart."
	expires, err := n.net.CheckCertificate()
	switch {
	case err != nil:
		e.add(wire.SeverityError, "certificate", renew, "Other nodes refuse this node's certificate: %v", err)
	case !expires.IsZero() && time.Until(expires) < peer.ExpiresSoon:
		e.add(wire.SeverityWarning, "certificate", renew, "The node's certificate expires on %s.", expires.Format(time.DateOnly))
	}
}

func (n *node) examineAccess(e *examination) {
	switch {
	case loopback(n.cfg.HTTPAddr):
	case n.cfg.Auth == "off" && n.cluster != nil:
		e.add(wire.SeverityWarning, "security", "Start the node with --auth token.", "Everybody who can reach %s can do everything.", n.cfg.HTTPAddr)
	case n.cfg.TLSCert == "":
		e.add(wire.SeverityWarning, "security", "Create certificates with windrow tls init, and start the node with --tls-cert, --tls-key and --tls-ca.",
			"Clients send their tokens to %s without encryption.", n.cfg.HTTPAddr)
	}
}

// examineServer looks for problems that workers cannot have.
func (n *node) examineServer(e *examination) {
	if err := n.Ready(); err != nil {
		e.add(wire.SeverityError, "cluster", "Read the log of the node.", "The node is not ready: %v.", err)
	}
	for _, id := range n.neededKeys() {
		if !n.secrets.Keys.Has(id) {
			e.add(wire.SeverityError, "secrets", "Run windrow secrets-key rotate, which gives all servers the same keys.", "The node lacks the key %s for secrets.", id)
		}
	}
}
