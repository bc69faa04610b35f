package doctor

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/windrow-dev/windrow/cluster"
	"github.com/windrow-dev/windrow/node/server"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// diagnoseWithin limits the time for a node to examine itself.
const diagnoseWithin = 5 * time.Second

// maxFindings limits the report of one node. A tenant can control a worker, which must not speak for others or crowd them out.
const maxFindings = 20

// examined is a report with what its caller has measured.
type examined struct {
	*Report
	ahead time.Duration // how far the node's clock is ahead of the caller's
	error time.Duration // largest error of ahead
}

// Diagnose implements nodes.Backend.
func (d *Doctor) Diagnose(ctx context.Context, queue string) wire.Diagnosis {
	ctx, cancel := context.WithTimeout(ctx, diagnoseWithin)
	defer cancel()
	status, err := d.Server.Status(ctx)
	if err != nil { // it has no reason to fail
		status = wire.Cluster{}
	}
	var connections []wire.Finding
	var tests sync.WaitGroup
	if status.Leader != "" { // the tests are tasks
		tests.Go(func() { connections = d.Connections(ctx, queue) })
	}
	nodes := d.examineAll(ctx, &status, CallExamine, d.examine())
	out := wire.Diagnosis{Findings: append([]wire.Finding{}, diagnoseCluster(&status, len(d.Server.Workers()))...)} // never null
	versions := map[string][]string{}
	for _, e := range nodes {
		out.Nodes = append(out.Nodes, e.Node)
		out.Findings = append(out.Findings, e.Findings...)
		versions[e.Version] = append(versions[e.Version], e.Node)
	}
	out.Findings = append(append(out.Findings, compareClocks(nodes)...), compareVersions(versions)...)
	tests.Wait()
	out.Findings = append(out.Findings, connections...)
	slices.SortStableFunc(out.Findings, func(a, b wire.Finding) int { return cmp.Compare(a.Severity, b.Severity) }) // "error" precedes "warning"
	return out
}

// examineAll asks all other nodes to examine themselves at the same time. Nodes that do
// not answer are missing in the result.
func (d *Doctor) examineAll(ctx context.Context, status *wire.Cluster, call string, own *Report) []examined {
	addrs := map[string]string{}
	for _, w := range d.Server.Workers() {
		addrs[w.Worker] = server.LabelOf(&w, server.AddrLabel)
	}
	for _, m := range status.Nodes {
		addrs[m.ID] = m.RaftAddr
		if m.State == string(cluster.MemberUnreachable) {
			delete(addrs, m.ID)
		}
	}
	delete(addrs, d.Server.ID)
	list := []examined{{Report: own}}
	var mu sync.Mutex
	var work sync.WaitGroup
	for id, addr := range addrs {
		work.Go(func() {
			began := time.Now()
			body, err := d.Server.Net.Call(ctx, addr, call, nil)
			e := examined{Report: &Report{}}
			if err != nil || json.Unmarshal(body, e.Report) != nil {
				d.Server.Log.Debug("a node does not examine itself", "node", id, "err", err)
				return
			}
			e.Node, e.Findings = id, e.Findings[:min(len(e.Findings), maxFindings)]
			for i := range e.Findings {
				e.Findings[i].Node = id
			}
			e.error = time.Since(began)
			e.ahead = time.Until(time.Unix(0, e.Time))
			mu.Lock()
			defer mu.Unlock()
			list = append(list, e)
		})
	}
	work.Wait()
	slices.SortFunc(list, func(a, b examined) int { return strings.Compare(a.Node, b.Node) })
	return list
}

// diagnoseCluster finds problems in the state of the cluster.
func diagnoseCluster(status *wire.Cluster, workers int) (list []wire.Finding) {
	add := func(severity, node, fix, format string, args ...any) {
		list = append(list, wire.Finding{Severity: severity, Node: node, About: "cluster", Text: fmt.Sprintf(format, args...), Fix: fix})
	}
	if status.Leader == "" {
		add(wire.SeverityError, "", "Start enough servers for a majority. If most of them are lost for good, run windrowd --recover on a remaining one.",
			"The cluster has no leader, so it accepts no work.")
	} else if workers == 0 {
		add(wire.SeverityError, "", "Start a node with --role worker or --role all.", "No worker is connected, so no task runs.")
	}
	// Changes of the membership need a leader, and so does a server with an empty data directory.
	ifLeader := func(advice, otherwise string) string {
		if status.Leader == "" {
			return otherwise
		}
		return advice
	}
	voters := 0
	for _, m := range status.Nodes {
		if m.Voter {
			voters++
		}
		if m.State == string(cluster.MemberUnreachable) {
			add(wire.SeverityError, m.ID, "Start the server, or check the network."+ifLeader(" If it is lost for good, run windrow cluster remove "+m.ID+".", ""),
				"The server does not answer at %s.", m.RaftAddr)
		}
		if m.Problem != "" {
			fix := ifLeader("If this does not end within a minute, empty the data directory of the server and start it again.",
				"Keep its data directory until the cluster has a leader again.")
			add(wire.SeverityError, m.ID, fix, "The state of the server is wrong: %s.", m.Problem)
		}
	}
	if voters == 2 && status.Leader != "" {
		add(wire.SeverityWarning, "", "Add a third server.", "The cluster has two servers, so it stops if one of them fails.")
	}
	if k := len(status.IsolatedEntries); k > 0 {
		add(wire.SeverityWarning, "", "Report them with the files that windrow cluster status names.",
			"The state machine panicked at %d log entries, and left out a part of each.", k)
	}
	return list
}

// clockTolerance is the largest difference between two clocks that is no problem.
const clockTolerance = time.Second

// compareClocks finds nodes whose clocks differ from most others.
func compareClocks(nodes []examined) (list []wire.Finding) {
	const fix = "Run a time service such as chrony or systemd-timesyncd on every node."
	if len(nodes) == 2 { // nobody knows which one is right
		a, b := nodes[0], nodes[1]
		if off := (b.ahead - a.ahead).Abs(); off > clockTolerance+a.error+b.error {
			list = append(list, wire.Finding{Severity: wire.SeverityError, About: "clock", Fix: fix,
				Text: fmt.Sprintf("The clocks of %s and %s differ by %s.", a.Node, b.Node, off.Round(time.Second))})
		}
		return list
	}
	all := make([]time.Duration, len(nodes))
	for i, e := range nodes {
		all[i] = e.ahead
	}
	slices.Sort(all)
	for _, e := range nodes {
		off, side := e.ahead-all[len(all)/2], "ahead of"
		if off < 0 {
			off, side = -off, "behind"
		}
		if off > clockTolerance+e.error {
			list = append(list, wire.Finding{Severity: wire.SeverityError, Node: e.Node, About: "clock", Fix: fix,
				Text: fmt.Sprintf("The node's clock is %s %s those of the other nodes.", off.Round(time.Second), side)})
		}
	}
	return list
}

// compareVersions finds an upgrade that has not ended. The map lists the nodes by version.
func compareVersions(versions map[string][]string) []wire.Finding {
	if len(versions) < 2 {
		return nil
	}
	var parts []string
	for _, v := range slices.Sorted(maps.Keys(versions)) {
		parts = append(parts, fmt.Sprintf("%s (%s)", v, strings.Join(versions[v], ", ")))
	}
	return []wire.Finding{{Severity: wire.SeverityWarning, About: "version", Text: "The nodes run different versions: " + strings.Join(parts, " and ") + ".",
		Fix: "Complete the upgrade: install the newest version on all nodes."}}
}
