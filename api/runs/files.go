package runs

import (
	"cmp"
	"errors"
	"io"
	"mime"
	"net/http"
	"path"
	"slices"

	"github.com/gofiber/fiber/v2"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/internal/sharedfiles"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// files returns the files that the tasks of the requested run have left.
func (h *Handlers) files(req *endpoint.Request) ([]sharedfiles.File, error) {
	if _, ok, err := h.backend.Run(req.Namespace, req.ID); err != nil || !ok {
		return nil, cmp.Or(err, noRun(req.Namespace, req.ID))
	}
	var list sharedfiles.Listing
	for _, digest := range h.backend.SharedFiles(req.ID) {
		layer, _, err := h.backend.Open(req.Context, digest)
		if err != nil {
			return nil, err
		}
		err = errors.Join(list.Add(digest, layer), layer.Close(), req.Context.Err())
		if errors.Is(err, sharedfiles.ErrTooMany) {
			return nil, submit.Refuse(wire.CodeTooLarge, "%v: let a step pack them into one", err)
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
		return submit.Refuse(wire.CodeNotFound, "run %s has no file %q: use a path from the list of its files", req.ID, endpoint.Clip(name))
	}
	layer, _, err := h.backend.Open(req.Context, files[i].Layer)
	if err != nil {
		return err
	}
	if _, err := io.CopyN(io.Discard, layer, files[i].Offset); err != nil {
		return errors.Join(err, layer.Close())
	}
	// Browsers must never interpret the file as a page.
	req.HTTP.Response().Header.Set(fiber.HeaderXContentTypeOptions, "nosniff")
	req.HTTP.Response().Header.Set(fiber.HeaderContentDisposition, mime.FormatMediaType("attachment", map[string]string{"filename": path.Base(name)}))
	return req.SendStream(http.StatusOK, wire.TypeBinary, io.LimitReader(layer, files[i].Size), files[i].Size, func() { _ = layer.Close() })
}
