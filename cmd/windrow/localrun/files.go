//go:build linux || darwin

package localrun

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/connect/redact"
	"github.com/windrow-dev/windrow/runtime/host"
	"github.com/windrow-dev/windrow/runtime/taskfiles"
	"github.com/windrow-dev/windrow/sdk/abi"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// setCommandOptions checks the options that only commands have, as a node would, and adds them to an attempt.
func setCommandOptions(at *host.Attempt, call *wire.Call) error {
	isSet := len(call.Env) > 0 || call.ExitCodes != nil || call.Output == host.OutputFile
	if isSet && at.Module.Kind != host.KindCommand {
		return cli.Usagef("--env, --exit-codes and --stdout file are only for command modules")
	}
	if err := queue.CheckEnv(call.Env); err != nil {
		return cli.Usagef("--env: %w", err)
	}
	codes, err := queue.EncodeExitCodes(call.ExitCodes)
	if err != nil {
		return cli.Usagef("--exit-codes: %w", err)
	}
	at.Env, at.ExitCodes = call.Env, codes
	return nil
}

// runWithFiles runs the attempt with the files of the command line, and saves its outputs.
func (l *Attempt) runWithFiles(ctx context.Context, a *cli.App, h *host.Host, at *host.Attempt) (host.Result, error) {
	if len(l.files)+len(l.call.Outputs) == 0 {
		return attemptOnce(ctx, h, at)
	}
	if err := queue.CheckOutputs(l.call.Outputs); err != nil {
		return host.Result{}, cli.Usagef("--outputs: %w", err)
	}
	folder, err := os.MkdirTemp("", "windrow-outputs-")
	if err != nil {
		return host.Result{}, err
	}
	defer func() { _ = os.RemoveAll(folder) }() // it is temporary
	store := diskStore{folder}
	files := taskfiles.New(taskfiles.Config{
		Store: store, Inputs: queue.SortedFiles(l.files), Outputs: l.call.Outputs,
		Modified: time.Now().UnixNano(), MaxBytes: host.MaxMemoryLimit, Secrets: func() *redact.Exact { return nil },
	})
	defer files.Close()
	var calls sync.WaitGroup
	defer calls.Wait()
	at.UsesFiles = true
	at.OnHostCall = func(op int32, data []byte, reply func(int64, []byte)) {
		calls.Go(func() {
			if taskfiles.Handles(op) {
				reply(files.Handle(ctx, op, data))
			} else {
				reply(abi.CodeRefused, []byte("available only on a node of a cluster"))
			}
		})
	}
	r, err := attemptOnce(ctx, h, at)
	if err != nil {
		return r, err
	}
	files.Finish(ctx, &r.Outcome)
	outputs := outputsOf(&r.Outcome)
	switch {
	case len(outputs) == 0:
	case l.Save == "":
		a.Note("the outputs were discarded: to keep them, add --save FOLDER")
	default:
		err = cli.SaveOutputs(a, l.Save, outputs, store.copyTo)
	}
	return r, err
}

func outputsOf(o *queue.Outcome) (files []wire.File) {
	for _, f := range o.Artifacts.Files {
		files = append(files, wire.File{Name: f.Name, Size: f.Size, Digest: f.Digest})
	}
	return files
}

// diskStore implements taskfiles.Store without a node. Inputs are read where they are, and outputs go to a temporary folder.
type diskStore struct{ folder string }

// Open opens an input, whose path takes the place of its digest.
func (diskStore) Open(_ context.Context, path string) (io.ReadCloser, int64, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, 0, err
	}
	file, err := os.Open(path)
	return file, info.Size(), err
}

// Write stores an output.
func (s diskStore) Write(_ context.Context, content io.Reader) (digest string, err error) {
	file, err := os.CreateTemp(s.folder, "")
	if err != nil {
		return "", err
	}
	sum := sha256.New()
	_, err = io.Copy(io.MultiWriter(file, sum), content)
	if err := errors.Join(err, file.Close()); err != nil {
		return "", err
	}
	digest = "sha256:" + hex.EncodeToString(sum.Sum(nil))
	return digest, os.Rename(file.Name(), s.pathOf(digest))
}

func (s diskStore) pathOf(digest string) string {
	return filepath.Join(s.folder, strings.TrimPrefix(digest, "sha256:"))
}

func (s diskStore) copyTo(f wire.File, w io.Writer) error {
	file, err := os.Open(s.pathOf(f.Digest))
	if err != nil {
		return err
	}
	_, err = io.Copy(w, file)
	return cmp.Or(err, file.Close())
}
