//go:build linux || darwin

package main

import (
	"bufio"
	"bytes"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/windrow-dev/windrow/runtime/host"
	"github.com/windrow-dev/windrow/runtime/module"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/abi"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// replayWithin is longer than any session in a debugger.
const replayWithin = 365 * 24 * time.Hour

// recordCode downloads the code of a task's record, which the server decrypts.
type recordCode struct {
	host.Blobs // a replay puts none
	c          *windrow.Client
	task       string
}

// Get implements host.Blobs.
func (r recordCode) Get(ctx context.Context, digest string) ([]byte, error) {
	return r.c.TaskRecordCode(ctx, r.task, digest)
}

// module returns the code of a record. The caller deletes its Path.
func (r recordCode) module(ctx context.Context, record *windrow.Record) (m host.Module, err error) {
	if m.Name = record.Module; len(record.Code) > 0 {
		return new(host.CodeStore).Load(ctx, r, nil, m, record.Code)
	}
	var wasm bytes.Buffer
	if _, err := r.c.DownloadModule(ctx, record.Module, record.Version, &wasm); err != nil {
		return m, err
	}
	info, err := module.Read(wasm.Bytes(), module.Limits{})
	if err == nil {
		m.Digest, m.Kind, m.Reusable = module.Digest(wasm.Bytes()), string(info.Kind), info.Mutates == module.Mutations{}
		m.Path, err = writeTemporary(wasm.Bytes())
	}
	return m, err
}

// replay implements task replay. The record stays in memory, as does the key with which the host stores an image with secrets.
func replay(ctx context.Context, a *app, id string) error {
	c, err := a.connect()
	if err != nil {
		return err
	}
	record, err := c.TaskRecord(ctx, id)
	if err != nil {
		return err
	}
	at := &host.Attempt{ID: newTaskID(), Task: record.Task, Number: 1, Args: record.Argv, Input: []byte(`{"args":[]}`), Inspect: true,
		Timeout: replayWithin, MemoryLimit: record.Memory}
	if at.Record, err = base64.StdEncoding.DecodeString(record.Data); err != nil {
		return fmt.Errorf("read the record: %w", err)
	}
	fmt.Fprintln(a.errs, "replaying the last failed attempt on this machine, without any request; the first time, its code is compiled")
	if at.Module, err = (recordCode{c: c, task: id}).module(ctx, record); err != nil {
		return err
	}
	defer func() { _ = os.Remove(at.Module.Path) }() // a script has no file
	h, closeHost, err := startLocalHost()
	if err != nil {
		return err
	}
	defer closeHost()
	var log []byte
	lines := bufio.NewReader(a.in)
	at.OnLog = func(text []byte) {
		log = append(log, text...)
		_ = copyText(a.out, bytes.NewReader(text), a.screen.terminal) // fails only if the terminal is gone
	}
	at.OnHostCall = func(op int32, text []byte, reply func(int64, []byte)) {
		if op != abi.OpDebug {
			reply(abi.CodeRefused, []byte("a replay makes no requests"))
			return
		}
		at.OnLog(text)
		go func() { // nothing can interrupt the read, so after Ctrl-C it ends with the program
			line, _ := lines.ReadBytes('\n')
			reply(0, line)
		}()
	}
	r, err := attemptOnce(ctx, h, at)
	if len(log) > 0 && log[len(log)-1] != '\n' {
		fmt.Fprintln(a.out)
	}
	switch e := r.Outcome.Error; {
	case err != nil:
		return err
	case e == nil:
		return errors.New("the function has ended without an error in the replay: see why the task has failed with windrow task show")
	case !r.Began:
		return fmt.Errorf("start the replay: %s", e.Message)
	default:
		if !bytes.Contains(log, []byte(e.Trace)) && !bytes.Contains(log, []byte("(Pdb) ")) {
			at.OnLog([]byte(e.Trace + "\n"))
		}
		return &taskFailed{id: id, local: true, state: wire.StateFailure, kind: e.Type, message: e.Message}
	}
}
