package worker

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/workerproto"
	"github.com/windrow-dev/windrow/runtime/builtin"
	"github.com/windrow-dev/windrow/runtime/host"
)

// Defaults of a call.
const (
	noArgs   = "[]"
	noKwargs = "{}"
)

// attempt converts an assignment for the host.
func attempt(a *workerproto.Assignment, m host.Module, p *queue.Payload) (*host.Attempt, error) {
	if m.HasMain && a.Spec.Task == queue.MainTask {
		m.Kind = host.KindCommand
	}
	input, err := inputOf(m.Kind, a, p)
	if err != nil {
		return nil, err
	}
	argv, err := queue.ParseArgv(p.Argv)
	if err != nil {
		return nil, err
	}
	s := a.Spec
	if option := p.CommandOption(s.Output.String()); option != "" && m.Kind != host.KindCommand {
		return nil, fmt.Errorf("%s: is only for command modules, and %s is not one", option, s.Module)
	}
	env, err := queue.ParseEnv(p.Env)
	if err != nil {
		return nil, err
	}
	m.Namespace, m.Name, m.Version = s.Namespace, s.Module, s.Version
	if m.Kind == host.KindScript {
		m.SDK = a.SDK
	}
	_, isShell := builtin.Program(s)
	return &host.Attempt{
		Module: m, Task: s.Task, ID: a.ID, BegunBy: p.BegunBy, Number: int(a.Attempt), Args: argv, Input: input,
		Timeout: time.Duration(s.Timeout), SoftTimeout: time.Duration(s.SoftTimeout), CPUTimeout: time.Duration(s.CPUTimeout),
		MemoryLimit: s.Memory, Output: s.Output.String(), AtMostOnce: s.AckEarly, FailsIfLost: s.AtMostOnce(), Evictions: a.Evictions,
		SharesFiles: p.Shared != nil, UsesFiles: p.UsesFiles(), OwnDirectory: isShell, Env: env, ExitCodes: p.ExitCodes,
	}, nil
}

// inputOf returns the stdin of a command, or the members of the worker in the envelope of
// another module.
func inputOf(kind string, a *workerproto.Assignment, p *queue.Payload) ([]byte, error) {
	if (p.Raw || p.Bytes) && p.Input != nil && kind == host.KindCommand {
		return rawInput(p)
	}
	if kind == host.KindCommand && p.Input != nil {
		return p.Input, nil
	}
	b := make([]byte, 0, len(p.Args)+len(p.Kwargs)+len(p.Input)+len(p.Resume)+len(p.Headers)+len(p.Labels)+64)
	b = append(b, `{"args":`...)
	b = appendOr(b, p.Args, noArgs)
	b = append(b, `,"kwargs":`...)
	b = appendOr(b, p.Kwargs, noKwargs)
	if p.Input != nil {
		b = append(b, `,"input":`...)
		b = append(b, p.Input...)
	}
	if p.Resume != nil {
		b = append(b, `,"resume":`...)
		b = append(b, p.Resume...)
	}
	if kind != host.KindCommand {
		b = appendContext(b, a, p)
	}
	return append(b, '}'), nil
}

// rawInput returns the text of a JSON string, or the bytes that it encodes as base64. Only
// commands have stdin, so other modules get the string itself.
func rawInput(p *queue.Payload) ([]byte, error) {
	if p.Bytes {
		var b []byte
		if err := json.Unmarshal(p.Input, &b); err != nil || p.Input[0] != '"' { // a list of numbers would be accepted, too
			return nil, errors.New("stdin: base64 needs a base64 string as input")
		}
		return b, nil
	}
	var s string
	if err := json.Unmarshal(p.Input, &s); err != nil {
		return nil, fmt.Errorf("stdin: raw needs a string as input: %w", err)
	}
	return []byte(s), nil
}

func appendOr(dst, v []byte, none string) []byte {
	if v == nil {
		return append(dst, none...)
	}
	return append(dst, v...)
}

// prepare loads the module and the payload of an assignment. Without fetch, it reports
// false if one of them is not available here.
func (w *Worker) prepare(ctx context.Context, j *job, a *workerproto.Assignment, fetch bool) (*host.Attempt, *fault, bool) {
	if a.Fault != "" {
		return nil, leaders(a), true
	}
	p, err := queue.DecodePayload(a.Payload)
	if err != nil {
		return nil, &fault{err: unavailable("decode the payload: %v", err)}, true
	}
	j.namespace, j.continues = a.Spec.Namespace, p.Record != nil
	j.call = cmp.Or(p.BegunBy, a.ID)
	digest := a.Digest
	if program, ok := builtin.Program(a.Spec); ok {
		digest = program
	}
	m, ok := w.cfg.Modules.Local(digest)
	needsBlobs := p.Blob != "" || p.ResumeBlob != "" || p.Record != nil || p.Files != nil
	if !fetch && (!ok || needsBlobs) {
		return nil, nil, false
	}
	if !ok {
		var f *fault
		if m, f = w.fetchModule(ctx, j, digest, a.SDK); f != nil {
			return nil, f, true
		}
	}
	if p.Blob != "" {
		blob, err := w.cfg.Blobs.Get(ctx, p.Blob)
		if err != nil {
			return nil, passing("fetch the input: %v", err), true
		}
		if err := p.RestoreLarge(blob); err != nil {
			return nil, &fault{err: unavailable("%v", err)}, true
		}
	}
	if p.ResumeBlob != "" {
		if p.Resume, err = w.cfg.Blobs.Get(ctx, p.ResumeBlob); err != nil {
			return nil, passing("fetch the checkpoint: %v", err), true
		}
	}
	made, err := attempt(a, m, &p)
	if err != nil {
		return nil, &fault{err: &queue.Error{Type: queue.ErrFatal, Message: err.Error()}}, true
	}
	if f := w.prepareFiles(ctx, j, &p); f != nil {
		return nil, f, true
	}
	if j.continues {
		return made, w.records.open(ctx, j, made, p.Record), true
	}
	return made, nil, true
}

// leaders returns the fault that the leader reports for an assignment.
func leaders(a *workerproto.Assignment) *fault {
	if a.FaultType == "" {
		return &fault{back: true}
	}
	return &fault{err: &queue.Error{Type: a.FaultType, Message: a.Fault, Retry: new(false)}}
}

func passing(format string, args ...any) *fault {
	return &fault{err: unavailable(format, args...), passing: true}
}

func unavailable(format string, args ...any) *queue.Error {
	return &queue.Error{Type: queue.ErrUnavailable, Message: fmt.Sprintf(format, args...)}
}

// appendContext adds what a task can know about its call to the object of its input, before
// the last brace. It leaves out defaults and empty values, so that small tasks stay small.
func appendContext(b []byte, a *workerproto.Assignment, p *queue.Payload) []byte {
	b = appendText(b, `,"client_id":`, a.Origin.ClientID)
	if a.Spec.Queue != queue.DefaultQueue {
		b = appendText(b, `,"queue":`, a.Spec.Queue)
	}
	if a.Spec.Priority != queue.DefaultPriority {
		b = appendNumber(b, `,"priority":`, uint32(a.Spec.Priority))
	}
	if p.Headers != nil {
		b = append(append(b, `,"headers":`...), p.Headers...)
	}
	if p.Labels != nil {
		b = append(append(b, `,"labels":`...), p.Labels...)
	}
	b = appendText(b, `,"root":`, a.Origin.Root)
	b = appendText(b, `,"parent":`, a.Origin.Parent)
	if a.Origin.Retries > 0 {
		b = appendNumber(b, `,"retries":`, a.Origin.Retries)
	}
	if a.Delivery > 1 {
		b = appendNumber(b, `,"delivery":`, a.Delivery)
	}
	if a.Repeated || a.Delivery > a.Attempt { // this attempt or an earlier one was lost
		b = append(b, `,"redelivered":true`...)
	}
	return b
}

func appendNumber(b []byte, name string, n uint32) []byte {
	return strconv.AppendUint(append(b, name...), uint64(n), 10)
}

// appendText adds a member unless its value is empty. The value has only printable ASCII.
func appendText(b []byte, name, value string) []byte {
	if value == "" {
		return b
	}
	return strconv.AppendQuote(append(b, name...), value)
}
