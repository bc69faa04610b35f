package worker

import (
	"context"
	"encoding/json"
	"time"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/connect/redact"
	"github.com/windrow-dev/windrow/runtime/host"
	"github.com/windrow-dev/windrow/sdk/abi"
)

// Environment is a server's answer to abi.OpEnv: the environment variables of a module that refer
// to secrets or variables.
type Environment struct {
	Values  map[string]string `json:"values"`
	Secrets []string          `json:"secrets,omitempty"` // the values of the secrets in them
	// ImportID and Settings are set for a DAG folder. See host.Environment.WithImport.
	ImportID string          `json:"import_id,omitempty"`
	Settings json.RawMessage `json:"settings,omitempty"`
}

// environmentWithin limits the wait for a server that can read an environment.
const environmentWithin = 10 * time.Second

// prepared is a job with its attempt.
type prepared struct {
	job     *job
	attempt *host.Attempt
}

// knownEnvironment is an environment that is at least as new as an index of the log.
type knownEnvironment struct {
	index   uint64
	env     *host.Environment
	secrets *redact.Exact
}

// startWithEnvironments passes jobs to the host in their order, each with the environment of its
// module. A value that was stored before a task was assigned applies to it. Jobs that the same log
// entry has assigned share one request.
func (w *Worker) startWithEnvironments(list []prepared) {
	ctx, cancel := context.WithTimeout(w.ctx, environmentWithin)
	defer cancel()
	type moduleVersion struct {
		namespace, name string
		version         uint32
	}
	known := map[moduleVersion]*knownEnvironment{}
	for _, p := range list {
		m := &p.attempt.Module
		key := moduleVersion{m.Namespace, m.Name, m.Version}
		e := known[key]
		if e == nil || e.index < p.job.fence.Index {
			var f *fault
			e, f = w.readEnvironment(ctx, p)
			if f != nil {
				w.refuse(p.job, f)
				continue
			}
			known[key] = e
		}
		p.attempt.Module.Env = e.env
		w.ready(p.job, p.attempt, p.job.addSecrets(e.secrets, p.job.secrets.Load().Secrets()))
	}
}

// readEnvironment asks a server for the environment of a job's module.
func (w *Worker) readEnvironment(ctx context.Context, p prepared) (*knownEnvironment, *fault) {
	if w.cfg.HostCalls == nil {
		return nil, passing("this worker cannot read secrets and variables")
	}
	code, data := w.cfg.HostCalls.HandleHostCall(ctx, &HostCall{ID: p.job.id, Fence: p.job.fence, Op: abi.OpEnv, Namespace: p.attempt.Module.Namespace})
	var e Environment
	switch {
	case code == abi.CodeRefused && ctx.Err() == nil:
		return nil, &fault{err: &queue.Error{Type: queue.ErrUnavailable, Message: string(data)}}
	case code != 0:
		return nil, passing("read the environment of the module: %s", data)
	case json.Unmarshal(data, &e) != nil:
		return nil, passing("the environment of the module is damaged")
	}
	var none *redact.Exact
	secrets, err := none.With(e.Secrets...)
	if err != nil {
		return nil, &fault{err: &queue.Error{Type: queue.ErrUnavailable, Message: err.Error()}}
	}
	return &knownEnvironment{p.job.fence.Index, host.NewEnvironment(e.Values, len(e.Secrets) > 0).WithImport(e.ImportID, e.Settings), secrets}, nil
}
