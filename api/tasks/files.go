package tasks

import (
	"io"
	"net/url"
	"slices"
	"strconv"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// readForm reads a call with its files. fingerprint identifies the files for the idempotency key.
func (h *Handlers) readForm(req *endpoint.Request, call *wire.Call) (body endpoint.Body, fingerprint []byte, err error) {
	form, err := endpoint.ReadForm(req, h.submitter, h.maxCall(), sizeAdvice)
	if err != nil {
		return body, nil, err
	}
	if len(form.JSON.Bytes) == 0 {
		return form.JSON, nil, refusal.New(wire.CodeBadRequest, `the form has no call: add the part call={"task": "MODULE.TASK"}`)
	}
	err = decodeCall(&form.JSON, call)
	if err == nil {
		err = form.AddTo(&call.Files)
	}
	return form.JSON, form.Fingerprint(), err
}

// finished returns the requested task if it has ended.
func (h *Handlers) finished(req *endpoint.Request) (queue.Detail, error) {
	d, err := h.Current(req)
	if err == nil && !d.State.Final() {
		err = refusal.New(wire.CodeRunning, "task %s has not finished: wait for it with GET /v1/tasks/%[1]s?wait=30s", req.ID)
	}
	return d, err
}

// getFile sends an output of a task.
func (h *Handlers) getFile(req *endpoint.Request) error {
	d, err := h.finished(req)
	if err != nil {
		return err
	}
	name, _ := url.PathUnescape(req.Param("+")) // no file has the empty name
	i := slices.IndexFunc(d.Artifacts.Files, func(f queue.File) bool { return f.Name == name })
	if i < 0 && d.Spec.IsNode() && d.Spec.Task == "map" {
		return refusal.New(wire.CodeNotFound, "task %s is a map, whose files belong to the tasks of its items: "+
			"find their ids with GET /v1/runs/%s/tasks/STEP", req.ID, d.Run)
	}
	if i < 0 {
		return refusal.New(wire.CodeNotFound, "task %s has no file %q: a task keeps the files that its call lists in outputs, if it succeeds",
			req.ID, endpoint.Clip(name))
	}
	content, size, err := h.backend.Open(req.Context, d.Artifacts.Files[i].Digest)
	if err != nil {
		return err
	}
	return endpoint.SendFile(req, name, content, size)
}

// getStdout sends the exact stdout of a command's last attempt.
func (h *Handlers) getStdout(req *endpoint.Request) error {
	d, err := h.finished(req)
	if err != nil {
		return err
	}
	if !d.Artifacts.Stdout.IsKept() {
		return refusal.New(wire.CodeNotFound,
			"task %s has no stdout: only commands keep it, unless they have ignore_result, write too much or are killed. Read its log instead", req.ID)
	}
	stdout, err := d.Stdout(func(digest string) (io.ReadCloser, error) {
		blob, _, err := h.backend.Open(req.Context, digest)
		return blob, err
	})
	if err != nil {
		return err
	}
	return endpoint.SendFile(req, "stdout", stdout, -1)
}

// appendProgramOptions appends the files, outputs, variables and exit codes of a call to the view of its task.
func appendProgramOptions(b []byte, p *queue.Payload) []byte {
	if p.Files != nil {
		b = append(append(b, `,"input_files":`...), p.Files...)
	}
	if p.Outputs != nil {
		b = append(append(b, `,"outputs":`...), p.Outputs...)
	}
	if p.Env != nil {
		b = append(append(b, `,"env":`...), p.Env...)
	}
	if p.ExitCodes == nil {
		return b
	}
	separator := `,"exit_codes":[`
	for _, code := range p.ExitCodes {
		b = strconv.AppendInt(append(b, separator...), int64(code), 10)
		separator = ","
	}
	return append(b, ']')
}

// appendArtifacts appends the exit code and the kept files to the view of a task.
func appendArtifacts(b []byte, a *queue.Artifacts) []byte {
	if a.Exited() {
		b = strconv.AppendInt(append(b, `,"exit_code":`...), int64(a.ExitCode), 10)
	}
	if len(a.Files) == 0 {
		return b
	}
	separator := `,"files":[`
	for _, f := range a.Files {
		b = append(b, separator...)
		b = endpoint.AppendString(append(b, `{"name":`...), f.Name)
		b = strconv.AppendInt(append(b, `,"size":`...), f.Size, 10)
		b = endpoint.AppendString(append(b, `,"digest":`...), f.Digest)
		b = append(b, '}')
		separator = ","
	}
	return append(b, ']')
}
