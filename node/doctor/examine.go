// Package doctor finds problems of the nodes and the cluster for windrow cluster doctor.
package doctor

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
	"github.com/windrow-dev/windrow/node/resources"
	"github.com/windrow-dev/windrow/node/server"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Doctor looks for problems of one node, and collects those of the others.
type Doctor struct {
	ID, Release       string
	DataDir, HTTPAddr string
	Loopback          bool // whether only this machine can reach HTTPAddr
	Guarded, TLS      bool // whether the API needs tokens, and is encrypted
	MissingLayers     []string
	Net               *peer.Net
	Disk              *resources.Disk
	Server            *server.Server // nil on a worker node
	// Checks and Parts add the findings of other parts of the node. Checks must be quick, and every user can read their findings.
	Checks, Parts []func(*Report)
	// Connections returns the findings about the connections of the cluster. It is nil on a worker node.
	Connections func(ctx context.Context, queue string) []wire.Finding

	health healthCache
}

// Serve starts to answer the doctors of other nodes.
func (d *Doctor) Serve() {
	d.Net.HandleCall(CallExamine, func(context.Context, []byte) ([]byte, error) { return json.Marshal(d.examine()) })
	d.Net.HandleCall(CallHealth, func(context.Context, []byte) ([]byte, error) { return json.Marshal(d.checkHealth()) })
}

// CallExamine asks a node to examine itself.
const CallExamine = "node.examine"

// Report holds what a node finds out about itself.
type Report struct {
	Node     string         `json:"node"`
	Version  string         `json:"version"`
	Time     int64          `json:"time"` // of its clock, in Unix nanoseconds
	Findings []wire.Finding `json:"findings"`
}

// Add adds a finding about the node.
func (e *Report) Add(severity, about, fix, format string, args ...any) {
	e.Findings = append(e.Findings, wire.Finding{Severity: severity, Node: e.Node, About: about, Text: fmt.Sprintf(format, args...), Fix: fix})
}

// examine looks for problems of this node.
func (d *Doctor) examine() *Report {
	e := d.checkHealth()
	d.examineDisk(e)
	d.examineCertificate(e)
	d.examineAccess(e)
	if files := connlimit.OpenFiles(); files < connlimit.FewFiles {
		e.Add(wire.SeverityWarning, "limits", "Raise the limit with ulimit -n, or LimitNOFILE= in the systemd unit.",
			"The node can open only %d files, so it can serve only %d clients at the same time.", files, connlimit.Share(files))
	}
	d.examineSandbox(e)
	if d.Server != nil {
		if err := d.Server.Ready(); err != nil {
			e.Add(wire.SeverityError, "cluster", "Read the log of the node.", "The node is not ready: %v.", err)
		}
	}
	for _, examine := range d.Parts {
		examine(e)
	}
	e.Time = time.Now().UnixNano() // last, because the caller compares it with the time of the answer
	return e
}

// EnginePatches is the layer that a program lacks if it was built without our patches for wazero.
const EnginePatches = "engine_patches"

func (d *Doctor) examineSandbox(e *Report) {
	if slices.Contains(d.MissingLayers, EnginePatches) {
		e.Add(wire.SeverityError, "sandbox", "Install a release, or build windrowd with make build.",
			"The node lacks Windrow's patches for wazero, so tasks can compute wrong results.")
	}
	ofSystem := slices.DeleteFunc(slices.Clone(d.MissingLayers), func(layer string) bool { return layer == EnginePatches })
	if len(ofSystem) > 0 {
		e.Add(wire.SeverityWarning, "sandbox", "Use Linux 5.13 or newer, and a container runtime that permits these layers. Until then, run only trusted modules.",
			"The sandbox for tasks is weak: it lacks %s.", strings.Join(ofSystem, " and "))
	}
}

// Limits for the time of a write with fsync. Each accepted task waits for one.
const (
	slowSync     = 25 * time.Millisecond
	verySlowSync = 200 * time.Millisecond
	syncTries    = 9
)

func (d *Doctor) examineDisk(e *Report) {
	switch s := d.Disk.Space(); {
	case s.Low:
		e.Add(wire.SeverityError, "disk", "Free some space, or lower --min-free-disk.",
			"The node refuses new work, because only %s of disk space are free. It needs %s.", resources.MiB(s.Free), resources.MiB(s.Limit))
	case s.Free < 2*s.Limit:
		e.Add(wire.SeverityWarning, "disk", "Free some space, or use a larger disk.",
			"The disk is almost full: %s are free. Below %s, the node refuses new work.", resources.MiB(s.Free), resources.MiB(s.Limit))
	}
	if d.Server == nil {
		return // a worker syncs nothing
	}
	took, err := measureSync(d.DataDir)
	switch {
	case err != nil:
		e.Add(wire.SeverityError, "disk", "Check the disk and the permissions of the data directory.", "The node cannot write to its data directory: %v", err)
	case took > slowSync:
		severity := wire.SeverityWarning
		if took > verySlowSync {
			severity = wire.SeverityError
		}
		e.Add(severity, "disk", "Use a local SSD for the data directory, and nothing else that writes much to it.",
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

func (d *Doctor) examineCertificate(e *Report) {
	if _, err := d.Net.CheckCertificate(); err != nil {
		e.Add(wire.SeverityError, "certificate", renewCertificate, "Other nodes refuse this node's certificate: %v", err)
	}
}

func (d *Doctor) examineAccess(e *Report) {
	switch {
	case d.Loopback:
	case !d.Guarded && d.Server != nil:
		e.Add(wire.SeverityWarning, "security", "Start the node with --auth token.", "Everybody who can reach %s can do everything.", d.HTTPAddr)
	case !d.TLS:
		e.Add(wire.SeverityWarning, "security", "Create certificates with windrow cluster tls init, and start the node with --tls-cert, --tls-key and --tls-ca.",
			"Clients send their tokens to %s without encryption.", d.HTTPAddr)
	}
}
