package node

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"

	"github.com/windrow-dev/windrow/api"
	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/api/modules"
	"github.com/windrow-dev/windrow/api/overview"
	"github.com/windrow-dev/windrow/api/runs"
	"github.com/windrow-dev/windrow/api/signin"
	"github.com/windrow-dev/windrow/api/streams"
	"github.com/windrow-dev/windrow/api/ui"
	"github.com/windrow-dev/windrow/api/workflows"
	"github.com/windrow-dev/windrow/cluster/journal"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/node/connectiontest"
	"github.com/windrow-dev/windrow/node/doctor"
	"github.com/windrow-dev/windrow/node/inspect"
	"github.com/windrow-dev/windrow/node/keys"
	"github.com/windrow-dev/windrow/node/metrics"
	"github.com/windrow-dev/windrow/node/placement"
	"github.com/windrow-dev/windrow/node/server"
	"github.com/windrow-dev/windrow/runtime/host"
	"github.com/windrow-dev/windrow/runtime/upload"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func (n *Node) openHTTP(ctx context.Context) error {
	tlsConfig, err := n.serverTLS()
	if err != nil {
		return err
	}
	provider, err := n.signInProvider(ctx)
	if err != nil {
		return err
	}
	cfg := api.Config{
		Backends: n.Backends(), Submitter: n.submitter, Log: n.log, Answered: n.metrics.Answered, Tracer: n.tracer, TraceURL: n.cfg.TraceURL,
		SignIn: provider, Insecure: n.cfg.Insecure, Hosts: n.cfg.hosts(), TLS: tlsConfig, Page: ui.Page, Limits: api.Limits{Module: n.cfg.MaxModule},
	}
	if n.guard != nil {
		cfg.Auth, cfg.TokenRotated = n.guard, n.guard.UpdateTokenFile
	}
	srv, err := api.New(cfg)
	if err != nil {
		return err
	}
	n.calls.SetAPI(srv.ForTasks())
	n.run(func() { srv.CountRequests(ctx) })
	ln, err := n.parts.Network.Listen(n.cfg.HTTPAddr)
	if err != nil {
		return fmt.Errorf("listen for HTTP (--http-addr): %w", err)
	}
	n.own.add(ln.Addr())
	n.run(func() {
		if err := srv.Serve(ln); err != nil {
			n.fail(err)
		}
	})
	n.onCloseWithin("HTTP", func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, answerWithin)
		defer cancel()
		err := srv.Shutdown(ctx)
		if errors.Is(err, context.DeadlineExceeded) { // the remaining clients must use another node
			n.log.Info("some requests were still running at shutdown")
			return nil
		}
		return err
	})
	n.run(func() {
		n.announce(ctx, ln.Addr().String())
		if n.guard != nil {
			n.guard.CompareTokenFile(ctx)
		}
	})
	return nil
}

// announce logs when the node is ready.
func (n *Node) announce(ctx context.Context, addr string) {
	for {
		l, changed := n.cluster.Leadership()
		if l.Self || l.ID != "" {
			break
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
	n.log.Info("ready", "http", n.cfg.scheme()+"://"+addr, "node", n.cluster.ID(), "data", filepath.Clean(n.cfg.DataDir))
}

// Backends returns the parts of a server that each group of endpoints uses.
func (n *Node) Backends() api.Backends {
	s, tasks := n.server, n.taskReader()
	secrets := sealer{server: s, secrets: n.secrets, egress: n.egress, runsTasks: n.cfg.Role == RoleAll}
	router := &placement.Router{Local: n.runner, Server: s, Modules: n.modules, Uploads: n.submitter.UploadQuota}
	return api.Backends{
		State:     s,
		Probes:    probes{s, n.metrics},
		Assets:    s,
		Backups:   n.backups,
		KeyValues: s,
		Modules: uploads{s, &upload.Receiver{Blobs: n.blobs, Host: router, Limits: n.cfg.moduleLimits(),
			Environment: n.calls.UploadEnvironment, Settings: n.calls.UploadSettings}},
		Namespaces: s,
		Overview:   overview.Backend{TaskReader: s, StateReader: s, HealthReader: n.doctor},
		Queues:     s,
		Records:    inspect.New(s, n.calls, router),
		Runs:       runs.Backend{RunReader: s, GraphReader: s, TaskReader: tasks},
		Schedules:  s,
		Tasks:      tasks,
		Workflows:  workflows.Backend{Backend: s, Reader: s, RunReader: s},
		Cluster:    clusterBackend{s, n.keys, n.doctor},
		Settings:   settingsBackend{s, secrets, n.tester},
		Streams:    streamsBackend{tasks, eventReader{n.journal}},
		Webhooks:   settingsBackend{s, secrets, n.tester},
	}
}

// These groups of endpoints use several parts.
type (
	clusterBackend struct {
		*server.Server
		*keys.Manager
		*doctor.Doctor
	}
	settingsBackend struct {
		*server.Server
		sealer
		*connectiontest.Tester
	}
	streamsBackend struct {
		*taskReader
		eventReader
	}
)

// probes implements api.Probes.
type probes struct {
	*server.Server
	metrics *metrics.Set
}

// WriteMetrics implements api.Probes.
func (p probes) WriteMetrics(w io.Writer) error { return p.metrics.Write(w) }

// uploads receives modules.
type uploads struct {
	*server.Server
	receiver *upload.Receiver
}

// Accept implements modules.Backend.
func (u uploads) Accept(ctx context.Context, namespace, name, mediaType, sdk string, body io.Reader, owner modules.Owner) (wire.Module, error) {
	if err := u.CheckSpaceForUpload(ctx); err != nil {
		return wire.Module{}, err
	}
	m, err := u.receiver.Receive(ctx, upload.Request{Namespace: namespace, Name: name, MediaType: mediaType, Body: body, Owner: owner, SDK: sdk})
	if missing, ok := errors.AsType[*upload.MissingError](err); ok {
		return m, &refusal.Error{Code: wire.CodeMissingParts, Detail: missing.Error(), Missing: missing.Digests}
	}
	if invalid, ok := errors.AsType[*upload.InvalidError](err); ok {
		return m, refusal.New(wire.CodeInvalidModule, "%v", invalid)
	}
	if errors.Is(err, host.ErrClosed) || errors.Is(err, host.ErrBusy) {
		return m, fmt.Errorf("%w: %w", endpoint.ErrBusy, err)
	}
	return m, err
}

// serverTLS returns the TLS configuration of the HTTP API, nil for none.
func (n *Node) serverTLS() (*tls.Config, error) {
	if n.cfg.TLSCert == "" {
		return nil, nil
	}
	pair, err := tls.LoadX509KeyPair(n.cfg.TLSCert, n.cfg.TLSKey)
	if err != nil {
		return nil, fmt.Errorf("load --tls-cert and --tls-key: %w", err)
	}
	if host, _, _ := net.SplitHostPort(n.cfg.httpAddr()); pair.Leaf.VerifyHostname(host) != nil {
		n.log.Warn("clients and workers refuse this node's HTTP address, because its certificate does not contain it", "host", host,
			"fix", "issue a certificate for this host with windrow cluster tls init, or change --advertise-http")
	}
	return &tls.Config{
		MinVersion: tls.VersionTLS12,
		// This reads the file for each connection, so a renewed certificate needs no
		// restart.
		GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
			cert, err := tls.LoadX509KeyPair(n.cfg.TLSCert, n.cfg.TLSKey)
			return &cert, err
		},
	}, nil
}

// signInProvider returns the provider at which people sign in, nil for none. If it does not
// respond, the node starts all the same, because programs use tokens.
func (n *Node) signInProvider(ctx context.Context) (*signin.Provider, error) {
	c := n.cfg.SignIn
	if c.Issuer == "" {
		return nil, nil
	}
	if name := n.cfg.OIDCSecretFile; name != "" {
		secret, err := os.ReadFile(name)
		if err != nil {
			return nil, fmt.Errorf("read --oidc-client-secret-file: %w", err)
		}
		c.ClientSecret = strings.TrimSpace(string(secret))
		if c.ClientSecret == "" {
			return nil, fmt.Errorf("--oidc-client-secret-file %s is empty: write the client secret from the provider to it", name)
		}
	}
	p := signin.NewProvider(c, n.log)
	n.run(func() { p.Try(ctx) })
	return p, nil
}

// eventReader reads the events of this server for the API.
type eventReader struct{ journal *journal.Journal }

// NewestEvent implements streams.Backend.
func (r eventReader) NewestEvent() string { return r.journal.Newest().String() }

// FollowEvents implements streams.Backend.
func (r eventReader) FollowEvents(ctx context.Context, after string, fn func(*streams.Event) error, idle func() error) error {
	id, err := journal.ParseID(after)
	if err != nil {
		return &refusal.Error{Code: wire.CodeBadRequest, Detail: err.Error()}
	}
	err = r.journal.Follow(ctx, id, func(e *journal.Event) error {
		out := streams.Event{ID: e.ID.String(), Time: e.Time, Namespace: e.Namespace, TaskID: e.Transition.ID, Task: e.Task,
			Queue: e.Queue, Shadow: e.Shadow, To: e.To, Attempt: e.Attempt, Error: e.Error, Run: e.Run, Schedule: e.Schedule.String(), Subject: e.Subject}
		if e.InRun || e.Run || e.Schedule != 0 {
			out.RunID = e.Transition.ID.Run()
		}
		return fn(&out)
	}, idle)
	if errors.Is(err, journal.ErrGone) {
		return streams.ErrEventsGone
	}
	return err
}
