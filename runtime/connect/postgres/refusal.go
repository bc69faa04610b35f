package postgres

import (
	"errors"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/windrow-dev/windrow/runtime/connect"
	"github.com/windrow-dev/windrow/runtime/connect/pool"
	"github.com/windrow-dev/windrow/sdk/abi"
)

// Codes of PostgreSQL for errors.
const (
	codeUnreachable = "08001"
	codeBusy        = "53300"
)

// refusal is an error for the driver, with a code of PostgreSQL.
type refusal struct{ code, text string }

// Error implements error.
func (r *refusal) Error() string { return r.text }

// denial returns a refusal of something that the database itself may well allow. See connect.Refuse.
func denial(code, text string) error {
	return errors.Join(&refusal{code, text}, &connect.Error{Kind: connect.Denied, Message: text})
}

// errorFor returns the error that a driver receives instead of a connection.
func errorFor(to *connect.Target, err error) *pgproto3.ErrorResponse {
	code, text := codeUnreachable, connect.Explain(err).Message
	if r, ok := errors.AsType[*refusal](err); ok {
		code, text = r.code, r.text
	} else if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		code, text = e.Code, e.Message
	} else if e, ok := errors.AsType[*pool.BusyError](err); ok {
		code, text = codeBusy, e.Error()
	}
	response := &pgproto3.ErrorResponse{
		Severity: "FATAL", SeverityUnlocalized: "FATAL", Code: code,
		Message: fmt.Sprintf("connection %s: %s", to.Name, text),
	}
	if isExactlyOnce(to) && connect.Explain(err).Kind != connect.Denied {
		response.Routine = abi.ExactlyOnceParameter
	}
	return response
}

// loginError explains an error of a login. Its text contains no credentials.
func loginError(to *connect.Target, err error) error {
	switch text := err.Error(); {
	case lacksTLS(err):
		return &connect.Error{Kind: connect.Denied, Message: `the database does not support TLS: set extra.tls to "off" if the network is private`}
	case strings.Contains(text, "requested password authentication"):
		return &connect.Error{Kind: connect.Denied,
			Message: `the database asks for the password in clear text: let it use scram-sha-256, or set extra.cleartext_password to true and verify TLS`}
	}
	e, ok := errors.AsType[*pgconn.PgError](err)
	if !ok {
		return err
	}
	// The server knows the password only if it was sent in clear text.
	return &pgconn.PgError{Severity: e.Severity, Code: e.Code, Message: "the database refused the login: " + redact(to, e.Message)}
}

// redact removes the credentials of a connection from a text.
func redact(to *connect.Target, text string) string {
	for _, secret := range append([]string{to.Password, to.Token}, to.Hide...) {
		if secret != "" {
			text = strings.ReplaceAll(text, secret, "***")
		}
	}
	return text
}
