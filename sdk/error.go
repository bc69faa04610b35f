package windrow

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// APIError is an error response of a server, decoded from its problem document.
type APIError struct {
	Status int    // HTTP status code
	Code   string // stable identifier, such as "module_not_found"
	Title  string // short description of the kind of error
	Detail string // explanation and advice for this occurrence
	// Field is the path of the invalid field, if any. Line is the number of the
	// invalid call in a batch, counted from 1, or 0.
	Field string
	Line  int
	// ID is the id of the task that the error refers to, if any. With the code
	// "duplicate" it is the unfinished task that holds the unique key.
	ID string
	// Missing lists the digests of the parts that an upload must contain. Only
	// the code "missing_parts" has it.
	Missing []string
	// Incident identifies an internal error in the node's log.
	Incident string
}

// Error returns the title, code and detail in one line.
func (e *APIError) Error() string {
	var b strings.Builder
	b.WriteString(e.Title)
	if e.Code != "" {
		fmt.Fprintf(&b, " (%s)", e.Code)
	}
	if e.Detail != "" {
		b.WriteString(": ")
		b.WriteString(e.Detail)
	}
	return b.String()
}

// readAPIError decodes an error response. It accepts any body, because a proxy
// may answer instead of the server.
func readAPIError(status int, body []byte) *APIError {
	var p wire.Problem
	e := &APIError{Status: status, Title: http.StatusText(status)}
	if json.Unmarshal(body, &p) == nil && (p.Title != "" || p.Code != "") {
		*e = APIError{Status: status, Code: p.Code, Title: p.Title, Detail: p.Detail,
			Field: p.Field, Line: p.Line, ID: p.ID, Missing: p.Missing, Incident: p.Incident}
	} else if len(body) > 0 {
		e.Detail = "the response was no problem document: " + firstLine(body)
	}
	if e.Title == "" {
		e.Title = fmt.Sprintf("HTTP status %d", status)
	}
	return e
}

func firstLine(b []byte) string {
	line, _, _ := strings.Cut(strings.TrimSpace(string(b)), "\n")
	if len(line) > 200 {
		line = line[:200] + "…"
	}
	return strings.ToValidUTF8(line, "�")
}

// UnreachableError reports that no server answered in time.
type UnreachableError struct {
	Servers []string // addresses of all servers tried
	// Unknown reports that the request may have changed something, because it
	// may have reached a server. Repeating it with the same Key is safe.
	Unknown bool
	// Key is the idempotency key of a POST request, otherwise empty.
	Key string
	Err error // error of the last attempt
}

// Error returns the servers and the error of the last attempt.
func (e *UnreachableError) Error() string {
	s := fmt.Sprintf("no response from %s: %v", strings.Join(e.Servers, ", "), e.Err)
	if e.Unknown {
		s += " (the request may have been carried out"
		if e.Key != "" {
			s += "; it is safe to repeat it with the idempotency key " + e.Key + " "
		}
		s += ")"
	}
	return s
}

// Unwrap returns the error of the last attempt.
func (e *UnreachableError) Unwrap() error { return e.Err }

// IsNotFound reports whether err means that the requested object does not
// exist.
func IsNotFound(err error) bool {
	var e *APIError
	return errors.As(err, &e) && e.Status == http.StatusNotFound
}

// IsConflict reports whether err means that the request conflicts with the
// current state, for example because of a duplicate, a reused idempotency key
// or a module in use.
func IsConflict(err error) bool {
	var e *APIError
	return errors.As(err, &e) && e.Status == http.StatusConflict
}

// IsUnauthorized reports whether err means that the token is missing, invalid
// or lacks permission.
func IsUnauthorized(err error) bool {
	var e *APIError
	return errors.As(err, &e) && (e.Status == http.StatusUnauthorized || e.Status == http.StatusForbidden)
}

// IsUnreachable reports whether err means that no server answered, or that none
// could process the request, for example because the cluster has no leader.
func IsUnreachable(err error) bool {
	var unreachable *UnreachableError
	var e *APIError
	return errors.As(err, &unreachable) || errors.As(err, &e) && again(e.Status) && e.Status != http.StatusTooManyRequests
}

// HasCode reports whether err is an [APIError] with the given code.
func HasCode(err error, code string) bool {
	var e *APIError
	return errors.As(err, &e) && e.Code == code
}

// DuplicateOf returns the id of the unfinished task that holds the unique key
// of a refused call. It returns false for any other error.
func DuplicateOf(err error) (string, bool) {
	if e, ok := errors.AsType[*APIError](err); ok && e.Code == wire.CodeDuplicate && e.ID != "" {
		return e.ID, true
	}
	return "", false
}
