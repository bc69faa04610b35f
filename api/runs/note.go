package runs

import (
	"cmp"
	"fmt"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// storedNote is the note of a run after its first change. The state machine stores it without reading it.
type storedNote struct {
	Text, Author string
	Version      uint32 // number of changes
}

// readNote decodes a stored note. Its version is 0 if nobody has changed the note since the run's start.
func readNote(stored string) storedNote {
	note, _ := codec.Decode[storedNote]([]byte(stored)) // fails only if there is none
	return note
}

// noteAtStart returns the author of the note with which a run was started.
func noteAtStart(m *submit.WorkflowRunMeta) string {
	if m.Note == "" {
		return ""
	}
	return m.StartedBy
}

// putNote changes the note that people read about a run.
func (h *Handlers) putNote(req *endpoint.Request) error {
	var in wire.RunNote
	if err := req.Decode(&in); err != nil {
		return err
	}
	if len(in.Note) > submit.MaxNote {
		return endpoint.FieldError("note", "longer than 4 KiB")
	}
	for try := range endpoint.ChangeTries {
		if err := req.Refresh(try); err != nil {
			return err
		}
		change, err := h.nextNote(req, in.Note)
		if err != nil {
			return err
		}
		r, _, err := req.Propose(change)
		if r.Code == command.CodeIdempotency { // another request has written this version
			continue
		}
		if err != nil {
			return err
		}
		return req.SendNothing()
	}
	return refusal.New(wire.CodeConflict, "the note of run %s is being changed by others: try again", req.ID)
}

// nextNote returns the command that writes the next version of a run's note.
//
// The state machine cannot compare versions, because it does not keep finished runs in memory. Instead, the command claims
// its version with an idempotency key, which lasts much longer than the time between reading the run and applying the command.
func (h *Handlers) nextNote(req *endpoint.Request, text string) (*command.NoteRun, error) {
	v, err := h.Find(req.Namespace, req.ID)
	if err != nil {
		return nil, err
	}
	if v.Workflow == "" {
		return nil, refusal.New(wire.CodeConflict, "run %s is a canvas run: only workflow runs can have notes", req.ID)
	}
	current := readNote(v.Note).Version
	if err := req.CheckVersion("note", cmp.Or(current, command.NoVersion)); err != nil {
		return nil, refusal.New(wire.CodeConflict, "somebody else has changed the note of run %s: read it again", req.ID)
	}
	note := storedNote{Text: text, Version: current + 1}
	if text != "" {
		note.Author = req.User()
	}
	claim := &command.Idempotency{Route: "note", Key: fmt.Sprint(req.ID, "/", note.Version), Body: submit.NewID(), Brief: true}
	return &command.NoteRun{Namespace: req.Namespace, ID: req.ID, Note: codec.Encode(&note), Idem: claim}, nil
}
