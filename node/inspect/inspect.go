// Package inspect opens the records of functions for people. Their keys stay in the cluster, and only a sandbox decodes them.
package inspect

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/node/blobs"
	"github.com/windrow-dev/windrow/node/hostcalls"
	"github.com/windrow-dev/windrow/node/placement"
	"github.com/windrow-dev/windrow/node/server"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/calltext"
	"github.com/windrow-dev/windrow/runtime/connect/redact"
	"github.com/windrow-dev/windrow/runtime/host"
	"github.com/windrow-dev/windrow/sdk/wire"
)

const (
	maxOpen     = 2                // records that a server has open at the same time
	stackWithin = 25 * time.Second // for a stack, including its code, which the host goes on preparing for the next request
)

// Records implements tasks.Records.
type Records struct {
	server *server.Server
	calls  *hostcalls.Service
	router *placement.Router
	turns  chan struct{}
}

// New returns the records of a server.
func New(s *server.Server, calls *hostcalls.Service, router *placement.Router) *Records {
	return &Records{server: s, calls: calls, router: router, turns: make(chan struct{}, maxOpen)}
}

// open calls use with the record of a wait or of a failed attempt.
func (r *Records) open(ctx context.Context, t *queue.Detail, failed bool, use func(*hostcalls.OpenedRecord) error) error {
	select {
	case r.turns <- struct{}{}:
		defer func() { <-r.turns }()
	case <-ctx.Done():
		return endpoint.ErrBusy
	}
	switch o, ok, err := r.calls.OpenRecord(ctx, t.Spec.Namespace, t.ID, failed); {
	case err != nil:
		return refusal.New(wire.CodeConflict, "cannot open the record of task %s: %v", t.ID, err)
	case !failed && (!ok || t.State == queue.Received || t.State == queue.Started):
		return refusal.New(wire.CodeConflict, "task %s has no stack, because it does not wait inside its function: its state is %s", t.ID, t.State)
	case ok:
		return use(&o)
	case !slices.ContainsFunc(t.Attempts, func(a queue.Attempt) bool { return a.Error != nil }) && t.State != queue.Failure:
		return refusal.New(wire.CodeConflict, "task %s has no failed attempt to replay: its state is %s", t.ID, t.State)
	}
	return refusal.New(wire.CodeConflict, "the failure of task %s has no record, as after a timeout, a lost worker or much data, or in a command module: "+
		"run it on your machine with windrow task replay --live, or in the cluster with windrow task retry", t.ID)
}

// Failed implements tasks.Records.
func (r *Records) Failed(ctx context.Context, t *queue.Detail) (*wire.TaskRecord, error) {
	w := &wire.TaskRecord{Module: t.Spec.Module, Version: t.Spec.Version, Task: t.Spec.Task, Memory: t.Spec.Memory}
	return w, r.open(ctx, t, true, func(o *hostcalls.OpenedRecord) (err error) {
		w.Data, w.Code = base64.StdEncoding.EncodeToString(o.Data), o.Code
		w.Argv, err = queue.ParseArgv(t.Payload.Argv)
		return err
	})
}

// Code implements tasks.Records.
func (r *Records) Code(ctx context.Context, t *queue.Detail, digest string) (piece []byte, err error) {
	err = r.open(ctx, t, true, func(o *hostcalls.OpenedRecord) error {
		if !slices.Contains(o.Code, digest) {
			return refusal.New(wire.CodeNotFound, "the record of task %s has no such code: get the record again", t.ID)
		}
		sealed, err := blobs.Values{Store: r.server.Blobs}.Get(ctx, digest)
		piece = host.OpenPiece(o.Keys, sealed)
		return err
	})
	return piece, err
}

// Stack implements tasks.Records.
func (r *Records) Stack(ctx context.Context, t *queue.Detail) (stack *wire.Stack, err error) {
	ctx, cancel := context.WithTimeout(ctx, stackWithin)
	defer cancel()
	err = r.open(ctx, t, false, func(o *hostcalls.OpenedRecord) error {
		f, err := r.functionOf(t, o)
		if err != nil {
			return err
		}
		shown, err := r.router.Stack(ctx, f)
		switch {
		case errors.Is(err, host.ErrBusy):
			return fmt.Errorf("%w: no sandbox is ready to show the function", endpoint.ErrBusy)
		case err != nil:
			return err
		case shown.Interrupted != "":
			return refusal.New(wire.CodeConflict, "a copy of the function has ended with %.100s before it showed its stack. The task is unchanged", shown.Interrupted)
		}
		stack, err = readStack(shown.Output, o.Secrets, &t.Payload)
		return err
	})
	return stack, err
}

// functionOf collects what a node needs to run a copy of a task's function.
func (r *Records) functionOf(t *queue.Detail, o *hostcalls.OpenedRecord) (*placement.Function, error) {
	args, err := queue.ParseArgv(t.Payload.Argv)
	if err != nil {
		return nil, err
	}
	s := &t.Spec
	f := &placement.Function{Spec: *s, Args: args, Record: o.Data, Code: o.Code, Keys: o.Keys}
	if len(o.Code) > 0 {
		return f, nil
	}
	module, ok := r.server.Machine().Document(command.KindModule, s.Namespace, s.Module, s.Version)
	if !ok {
		return nil, refusal.New(wire.CodeConflict, "version %d of module %q was deleted", s.Version, s.Module)
	}
	f.Digest = module.Digest
	return f, nil
}

const (
	maxFrames = 50
	maxText   = 300 // bytes. SDKs send more, so that no secret is cut before it is masked
	maxWords  = 100
)

// readStack checks what a guest has returned as its stack, and masks it.
func readStack(output []byte, secrets []string, p *queue.Payload) (*wire.Stack, error) {
	var first [maxFrames]*wire.StackFrame // a slice would grow without limit
	err := json.Unmarshal(output, &first)
	frames := slices.DeleteFunc(first[:], func(f *wire.StackFrame) bool { return f == nil })
	if err != nil || len(frames) == 0 || slices.ContainsFunc(frames, func(f *wire.StackFrame) bool { return f.File == "" || f.Line == 0 }) {
		return nil, refusal.New(wire.CodeConflict, "the function waits, but its SDK does not show its stack")
	}
	known, err := (*redact.Exact)(nil).With(secrets...)
	if err != nil {
		return nil, err
	}
	var texts []string
	hidden := redactedWords(p)
	for _, f := range frames {
		texts = append(texts, f.File, f.Function, f.Code)
		for name, value := range f.Locals {
			if lower := strings.ToLower(value); slices.ContainsFunc(hidden, func(word string) bool { return strings.Contains(lower, word) }) {
				value = "***"
			}
			texts = append(texts, name, value)
		}
	}
	masked := known.Masked(strings.Join(texts, "\n") + "\n") // all at once, because each call reads all secrets
	next := func() (text string) {
		n := len(texts[0])
		text, masked, texts = masked[:n], masked[n+1:], texts[1:]
		if n > maxText {
			text = text[:maxText] + "…"
		}
		return strings.ToValidUTF8(text, "")
	}
	stack := &wire.Stack{}
	for _, f := range frames {
		shown := wire.StackFrame{File: next(), Line: f.Line, Function: next(), Code: next(), Locals: map[string]string{}}
		for range f.Locals {
			name := next()
			shown.Locals[name] = next()
		}
		stack.Frames = append(stack.Frames, shown)
	}
	return stack, nil
}

// redactedWords returns a word of each value that a task redacts, because each language quotes the whole value in its own way.
// The empty word, which all texts contain, stands for values that are unknown or too many.
func redactedWords(p *queue.Payload) (words []string) {
	if p.Redact == nil {
		return nil
	}
	counts := map[any]int{}
	for sign, of := range map[int]*queue.Payload{1: p, -1: calltext.Redacted(p)} {
		d := json.NewDecoder(bytes.NewReader(bytes.Join([][]byte{of.Args, of.Kwargs, of.Input, of.Argv}, []byte(" "))))
		d.UseNumber()
		for token, err := d.Token(); err == nil; token, err = d.Token() {
			if _, bracket := token.(json.Delim); !bracket && token != nil && token != "" {
				counts[token] += sign
			}
		}
	}
	for value, n := range counts {
		if n > 0 {
			all := strings.FieldsFunc(fmt.Sprintf("%.40s", fmt.Sprint(value)), func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
			words = append(words, strings.ToLower(slices.MaxFunc(append(all, ""), func(a, b string) int { return len(a) - len(b) })))
		}
	}
	if p.Blob != "" || len(counts) == 0 || len(words) > maxWords {
		return []string{""}
	}
	return words
}
