package endpoint

import (
	"strconv"
	"strings"

	"github.com/gofiber/fiber/v2"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Preconditions lists the headers with which a client makes a PUT depend on the version that it has read.
var Preconditions = []string{"if_match", "if_none_match"}

// readPrecondition sets IfVersion from the headers of a PUT or DELETE. An endpoint that cannot
// check them rejects them, because the client would otherwise believe that its write is protected.
func (req *Request) readPrecondition(e *Endpoint) error {
	if e.Method != fiber.MethodPut && e.Method != fiber.MethodDelete {
		return nil
	}
	match, noneMatch := req.Header(fiber.HeaderIfMatch), req.Header(fiber.HeaderIfNoneMatch)
	switch {
	case match != "" && !e.takes("if_match"):
		return refusal.New(wire.CodeBadRequest, "this endpoint does not support If-Match: remove the header")
	case noneMatch != "" && !e.takes("if_none_match"):
		return refusal.New(wire.CodeBadRequest, "this endpoint does not support If-None-Match: remove the header")
	case noneMatch != "" && noneMatch != "*":
		return refusal.New(wire.CodeBadRequest, "If-None-Match must be *: to require a version, use If-Match")
	case noneMatch != "" && match != "":
		return refusal.New(wire.CodeConflict, "If-Match and If-None-Match contradict each other: send only one of them")
	case noneMatch != "":
		req.IfVersion = command.NoVersion
	case match != "":
		version, err := strconv.ParseUint(strings.Trim(strings.TrimPrefix(match, "W/"), `"`), 10, 31)
		if err != nil || version == 0 {
			return refusal.New(wire.CodeBadRequest, `If-Match: %s is not a valid version: use the version that you read, such as "3"`, Clip(match))
		}
		req.IfVersion = uint32(version)
	}
	return nil
}

// CheckVersion fails if the client expects another version than current, which is command.NoVersion for a
// missing document. This alone would be a race: the handler must also propose current as the IfVersion of its command.
func (req *Request) CheckVersion(name string, current uint32) error {
	if req.IfVersion == 0 || req.IfVersion == current {
		return nil
	}
	return Refused(command.VersionConflict(name, req.IfVersion))
}

// Delete deletes a document of a kind that keeps only its newest version, if the client's precondition holds.
func (req *Request) Delete(kind, name string) (command.Result, error) {
	r, index, err := req.Propose(&command.DeleteDocument{Kind: kind, Namespace: req.Namespace, Name: name, Version: req.IfVersion})
	if r.Code == command.CodeNotFound && req.IfVersion != 0 {
		conflict := command.VersionConflict(name, req.IfVersion)
		return *conflict, Refused(conflict)
	}
	req.CatchUp(index)
	return r, err
}
