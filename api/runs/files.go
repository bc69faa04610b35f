package runs

import (
	"cmp"
	"errors"
	"io"
	"net/http"
	"slices"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/internal/sharedfiles"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// files returns the files with which the requested run was started, after the changes of its tasks.
func (h *Handlers) files(req *endpoint.Request) ([]sharedfiles.File, error) {
	if _, ok, err := h.backend.Run(req.Namespace, req.ID); err != nil || !ok {
		return nil, cmp.Or(err, noRun(req.Namespace, req.ID))
	}
	release, err := h.fileReads.Take(req.Context, req.Namespace)
	if err != nil {
		return nil, err
	}
	defer release()
	var list sharedfiles.Listing
	shared := h.backend.SharedFiles(req.ID)
	for _, f := range shared.Inputs {
		blob, size, err := h.backend.Open(req.Context, f.Digest)
		if err != nil {
			return nil, err
		}
		change := sharedfiles.Change{Path: queue.FileFolder + f.Name, Size: size, Modified: req.ID.UnixNano()}
		if err := errors.Join(list.AddChange(&change, f.Digest, 0), blob.Close()); err != nil {
			return nil, err
		}
	}
	for _, digest := range shared.Layers {
		layer, _, err := h.backend.Open(req.Context, digest)
		if err != nil {
			return nil, err
		}
		err = errors.Join(list.Add(digest, layer), layer.Close(), req.Context.Err())
		if errors.Is(err, sharedfiles.ErrTooMany) {
			return nil, refusal.New(wire.CodeTooLarge, "%v: let a step pack them into one", err)
		}
		if err != nil {
			return nil, err
		}
	}
	return list.Files(), nil
}

func (h *Handlers) listFiles(req *endpoint.Request) error {
	files, err := h.files(req)
	if err != nil {
		return err
	}
	out := wire.RunFiles{Files: make([]wire.RunFile, len(files))}
	for i, f := range files {
		out.Files[i] = wire.RunFile{Path: f.Path, Size: f.Size, ModifiedAt: endpoint.TimeAt(f.Modified)}
	}
	return req.Send(http.StatusOK, &out)
}

func (h *Handlers) getFile(req *endpoint.Request) error {
	files, err := h.files(req)
	if err != nil {
		return err
	}
	name := req.Query("path")
	i := slices.IndexFunc(files, func(f sharedfiles.File) bool { return f.Path == name })
	if i < 0 {
		return refusal.New(wire.CodeNotFound, "run %s has no file %q: use a path from the list of its files", req.ID, endpoint.Clip(name))
	}
	layer, _, err := h.backend.Open(req.Context, files[i].Layer)
	if err != nil {
		return err
	}
	if _, err := io.CopyN(io.Discard, layer, files[i].Offset); err != nil {
		return errors.Join(err, layer.Close())
	}
	return endpoint.SendFile(req, name, layer, files[i].Size)
}
