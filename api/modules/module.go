package modules

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// moduleTypes lists the media types of an upload.
var moduleTypes = []string{wire.TypeWasm, wire.TypeGzip, wire.TypePython, wire.TypeJavaScript}

// putModule uploads a module. It answers 201 for a new version, and 200 if the
// newest version has the same bytes.
func (h *Handlers) putModule(req *endpoint.Request) error {
	if err := h.submitter.UploadQuota.CheckUpload(req.Namespace); err != nil {
		return err
	}
	if !submit.IsModule(req.Name) {
		return endpoint.BadName("module", req.Name)
	}
	dry, err := req.Flag("dry_run")
	if err != nil {
		return err
	}
	commit, err := commitOf(req)
	if err != nil {
		return err
	}
	access, err := requestedAccess(req)
	if err != nil {
		return err
	}
	in, err := req.Upload(h.maxModule, moduleTypes...)
	if err != nil {
		return h.moduleTooLarge(err)
	}
	m, err := h.backend.Accept(req.Context, req.Namespace, req.Name, req.Media(), "", in, Owner{h, req.Namespace})
	if err != nil {
		return h.moduleTooLarge(err)
	}
	if err := setArgv(req, &m); err != nil {
		return err
	}
	if err := setAccess(&m, access); err != nil {
		return err
	}
	m.Commit = commit
	return h.store(req, &m, dry)
}

// store stores an accepted module with the workflows and schedules of its manifest, or nothing, and sends it. It
// tries again after another upload, or a tick of a schedule, has come between.
func (h *Handlers) store(req *endpoint.Request, m *wire.Module, dry bool) error {
	m.Name, m.Version, m.PushedBy = req.Name, 0, req.User()
	for range endpoint.ChangeTries {
		module, err := h.submitter.Module(req.Context, req.Namespace, m)
		if err != nil {
			return err
		}
		out := module.Stored()
		changes, err := h.changesOf(req.Namespace, module)
		if err != nil {
			return err
		}
		out.Changes = changes
		if dry {
			return req.Send(http.StatusOK, &out)
		}
		r, index, err := req.ProposeAll(module.Commands())
		req.CatchUp(index)
		if r.Code == command.CodeConflict && module.Outdated() {
			continue
		}
		if d, ok := h.backend.Document(command.KindModule, req.Namespace, req.Name, r.Version); ok && err == nil {
			out, err = submit.ReadModule(&d)
		}
		if err != nil {
			return err
		}
		out.Version, out.Changes = r.Version, changes
		if r.Created {
			return req.Send(http.StatusCreated, &out)
		}
		return req.Send(http.StatusOK, &out)
	}
	return refusal.New(wire.CodeConflict, "module %q, or a schedule of it, changes faster than it can be uploaded: try again", m.Name)
}

// setArgv parses ?argv=, the default arguments of a command module.
func setArgv(req *endpoint.Request, m *wire.Module) error {
	var argv []string
	for _, a := range req.HTTP.Context().QueryArgs().PeekMulti("argv") {
		argv = append(argv, string(a))
	}
	if argv == nil {
		return nil
	}
	if m.Kind != submit.KindCommand {
		return endpoint.FieldError("argv", "is only for command modules: a module with several tasks declares defaults for each of them")
	}
	if err := queue.CheckArgv(argv); err != nil {
		return endpoint.FieldError("argv", err.Error())
	}
	defaults, err := json.Marshal(map[string][]string{"argv": argv})
	if err != nil {
		return fmt.Errorf("write the module's default arguments: %w", err)
	}
	m.Tasks[0].Defaults = defaults
	return nil
}

// moduleTooLarge adds advice for the module's author to the error for a body
// that is too large.
func (h *Handlers) moduleTooLarge(err error) error {
	var e *refusal.Error
	if !errors.As(err, &e) || e.Code != wire.CodeTooLarge {
		return err
	}
	return refusal.New(wire.CodeTooLarge, "the module is larger than %d MiB. Strip its debug information (Go: -ldflags='-s -w'; C: -s; Rust: strip = true; "+
		"any: wasm-strip), pass embedded data as input, or start windrowd with a larger --max-module", h.maxModule>>20)
}

// maxPageBytes ends a page of modules early. Quotas do not limit it, because they count compressed bytes.
const maxPageBytes = 64 << 20

// listModules lists the newest version of each module by name.
func (h *Handlers) listModules(req *endpoint.Request) error {
	size := 0
	for i, d := range h.backend.Documents(command.KindModule, req.Namespace, req.After, req.Limit) {
		size += submit.MaxModuleSize(&d)
		if size > maxPageBytes {
			req.Limit = i
			break
		}
	}
	return endpoint.SendDocuments(req, command.KindModule, func(d *command.Document) (wire.Module, bool, error) {
		m, err := submit.ReadModule(d)
		m.Parts, m.Import, m.Stopped = nil, nil, h.backend.ModuleStopped(d.Namespace, d.Name)
		return m, true, err
	})
}

// requestedModule returns the version that the path and ?version= select.
func (h *Handlers) requestedModule(req *endpoint.Request) (command.Document, error) {
	version, err := req.Version()
	if err != nil {
		return command.Document{}, err
	}
	return h.submitter.FindModule(req.Namespace, req.Name, version)
}

// getModule returns one version and the numbers of all versions.
func (h *Handlers) getModule(req *endpoint.Request) error {
	d, err := h.requestedModule(req)
	if err != nil {
		return err
	}
	m, err := submit.ReadModule(&d)
	if err != nil {
		return err
	}
	versions := h.backend.Versions(command.KindModule, d.Namespace, d.Name)
	for i := range versions {
		m.Versions = append(m.Versions, versions[i].Version)
	}
	m.History, err = historyOf(versions, m.Version)
	if err != nil {
		return err
	}
	m.Stopped = h.backend.ModuleStopped(d.Namespace, d.Name)
	return req.Send(http.StatusOK, &m)
}

// getWasm returns the module as it was uploaded, with all its parts.
func (h *Handlers) getWasm(req *endpoint.Request) error {
	d, err := h.requestedModule(req)
	if err != nil {
		return err
	}
	m, err := submit.ReadModule(&d)
	if err != nil {
		return err
	}
	if m.Kind == submit.KindScript {
		return h.sendBlob(req, d.Digest, wire.TypeGzip, m.Parts...)
	}
	return h.sendBlob(req, d.Digest, wire.TypeWasm)
}

// deleteModule deletes a module, or only the version in ?version=.
func (h *Handlers) deleteModule(req *endpoint.Request) error {
	if !submit.IsModule(req.Name) {
		return endpoint.BadName("module", req.Name)
	}
	d, err := h.requestedModule(req)
	if err != nil {
		return err
	}
	version, err := req.Version()
	if err != nil {
		return err
	}
	if err := checkVersionDeletion(h.backend.Versions(command.KindModule, d.Namespace, d.Name), version); err != nil {
		return err
	}
	deletion := &command.DeleteDocument{Kind: command.KindModule, Namespace: d.Namespace, Name: d.Name, Version: version}
	if version == 0 {
		deletion.Declared, err = declaredBy(&d)
		if err != nil {
			return err
		}
	}
	if _, _, err := req.Propose(deletion); err != nil {
		return err
	}
	return req.SendNothing()
}

// checkVersionDeletion refuses to delete the current version if the one before would then run with other workflows and schedules than its own.
func checkVersionDeletion(versions []command.Document, version uint32) error {
	if len(versions) < 2 || versions[len(versions)-1].Version != version {
		return nil
	}
	for _, d := range versions[len(versions)-2:] {
		m, err := submit.ReadModule(&d)
		if err != nil {
			return err
		}
		if len(m.Workflows)+len(m.Schedules) > 0 {
			return refusal.New(wire.CodeConflict, "version %d is current, and deleting it would not restore the earlier workflows and schedules: "+
				"use `windrow rollback %s` first", version, d.Name)
		}
	}
	return nil
}

// declaredBy returns the workflows and schedules in the manifest of a module.
func declaredBy(d *command.Document) (*command.Declared, error) {
	m, err := submit.ReadModule(d)
	if err != nil {
		return nil, err
	}
	declared := &command.Declared{Version: d.Version}
	for _, w := range m.Workflows {
		declared.Workflows = append(declared.Workflows, w.Name)
	}
	for _, s := range m.Schedules {
		declared.Schedules = append(declared.Schedules, s.Name)
	}
	return declared, nil
}

func (h *Handlers) stopModule(req *endpoint.Request) error   { return h.controlModule(req, true) }
func (h *Handlers) resumeModule(req *endpoint.Request) error { return h.controlModule(req, false) }

// controlModule stops all work of a module, or allows it again.
func (h *Handlers) controlModule(req *endpoint.Request, stop bool) error {
	d, err := h.requestedModule(req)
	if err != nil {
		return err
	}
	_, err = req.Change(command.KindModuleStop, d.Name, func(p *command.PutDocument) { p.Attributes.Paused = stop })
	if err != nil {
		return err
	}
	m, err := submit.ReadModule(&d)
	if err != nil {
		return err
	}
	m.Stopped = stop
	return req.Send(http.StatusOK, &m)
}
