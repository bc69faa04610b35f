package modules

import (
	"cmp"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/sdk/wire"
)

var commitID = regexp.MustCompile(`^[0-9a-f]{7,64}$`)

// maxCommitText limits the bytes of a commit's author, and of its subject.
const maxCommitText = 200

// commitOf returns the commit that an upload names, or nil.
func commitOf(req *endpoint.Request) (*wire.Commit, error) {
	modified, err := req.Flag("commit_modified")
	id := req.Query("commit")
	if id == "" || err != nil {
		return nil, err
	}
	if !commitID.MatchString(id) {
		return nil, refusal.New(wire.CodeBadRequest, "invalid commit %q: use 7 to 64 hexadecimal digits in lower case", endpoint.Clip(id))
	}
	text := func(name string) string {
		s := req.Query(name)
		return strings.ToValidUTF8(s[:min(len(s), maxCommitText)], "")
	}
	return &wire.Commit{ID: id, Author: text("commit_author"), Subject: text("commit_subject"), Modified: modified}, nil
}

// maxHistory limits the versions in the history of a module.
const maxHistory = 20

// historyOf describes a version and those before it, newest first.
func historyOf(versions []command.Document, newest uint32) (history []wire.ModuleVersion, err error) {
	for _, d := range slices.Backward(versions) {
		if d.Version > newest || len(history) == maxHistory {
			continue
		}
		var v wire.ModuleVersion
		if err := json.Unmarshal(d.Body, &v); err != nil {
			return nil, fmt.Errorf("read document of module %s version %d: %w", d.Name, d.Version, err)
		}
		v.Version, v.CreatedAt, v.InUseBy = d.Version, wire.At(d.CreatedAt), d.Live
		history = append(history, v)
	}
	return history, nil
}

// rollBack uploads the stored code of a version again. Only the code contains the definitions of its workflows and schedules.
func (h *Handlers) rollBack(req *endpoint.Request) error {
	var ask wire.Rollback
	if err := req.Decode(&ask); err != nil {
		return err
	}
	if ask.Version == 0 {
		return endpoint.FieldError("version", "required: GET /v1/modules/"+req.Name+" lists the versions")
	}
	d, err := h.submitter.FindModule(req.Namespace, req.Name, ask.Version)
	if err != nil {
		return err
	}
	old, err := submit.ReadModule(&d)
	if err != nil {
		return err
	}
	code, _, err := h.backend.Open(req.Context, d.Digest)
	if err != nil {
		return fmt.Errorf("open version %d of module %s: %w", d.Version, d.Name, err)
	}
	defer code.Close()
	in, err := endpoint.UploadAgain(req, code)
	if err != nil {
		return err
	}
	m, err := h.backend.Accept(req.Context, req.Namespace, req.Name, wire.TypeGzip, old.SDK, in, Owner{h, req.Namespace})
	if err != nil {
		return err
	}
	if m.Kind == submit.KindCommand || m.Component && !declaresAccess(&m) {
		m.Tasks = old.Tasks // with the default arguments and the access that their upload has declared
	}
	m.Commit, m.RollbackOf = old.Commit, cmp.Or(old.RollbackOf, old.Version)
	return h.store(req, &m, false)
}
