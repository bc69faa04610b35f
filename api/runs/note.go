package runs

import (
	"strings"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// noteSeparator separates the text of a stored note from its author. To the state machine, a note
// is only a text.
const noteSeparator = "\x00"

// storedNote returns a note as the cluster stores it. An empty note is deleted.
func storedNote(text, user string) string {
	if text == "" || user == "" {
		return text
	}
	return text + noteSeparator + user
}

// readNote returns the text and the author of a stored note.
func readNote(stored string) (text, user string) {
	text, user, _ = strings.Cut(stored, noteSeparator)
	return text, user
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
	switch {
	case len(in.Note) > submit.MaxNote:
		return endpoint.FieldError("note", "longer than 4 KiB")
	case strings.Contains(in.Note, noteSeparator):
		return endpoint.FieldError("note", "contains a zero character")
	}
	v, err := h.Find(req.Namespace, req.ID)
	if err != nil {
		return err
	}
	if v.Workflow == "" {
		return submit.Refuse(wire.CodeConflict, "run %s is a canvas run: only workflow runs can have notes", req.ID)
	}
	if _, _, err := req.Propose(&command.NoteRun{ID: req.ID, Text: storedNote(in.Note, req.User())}); err != nil {
		return err
	}
	return req.SendNothing()
}
