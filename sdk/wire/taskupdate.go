package wire

import "encoding/json"

// TaskUpdate is a piece of log, a progress report or the end of a task, as the
// data of a server-sent event of GET /v1/tasks/{id}/logs?follow=true. The name
// of the event says which fields are set. Its id is the position after it.
type TaskUpdate struct {
	Attempt  uint32          `json:"attempt,omitempty"`
	Text     string          `json:"text,omitempty"`     // "log": a piece of the task's log
	Progress json.RawMessage `json:"progress,omitempty"` // "progress": the latest progress, as the task reported it
	State    string          `json:"state,omitempty"`    // "end": final state of the task
}

// Names of the events of a TaskUpdate.
const (
	UpdateLog      = "log"
	UpdateProgress = "progress"
	UpdateEnd      = "end" // the last event
)
