package wasi

import (
	"errors"
	"io"

	"github.com/windrow-dev/windrow/runtime/component/canon"
)

// httpError is the error-code of wasi:http. The order of its cases is part of the type.
type httpError struct {
	canon.Variant
	DNSTimeout                     bool
	DNSError                       *dnsError
	DestinationNotFound            bool
	DestinationUnavailable         bool
	DestinationIPProhibited        bool
	DestinationIPUnroutable        bool
	ConnectionRefused              bool
	ConnectionTerminated           bool
	ConnectionTimeout              bool
	ConnectionReadTimeout          bool
	ConnectionWriteTimeout         bool
	ConnectionLimitReached         bool
	TLSProtocolError               bool
	TLSCertificateError            bool
	TLSAlertReceived               *tlsAlert
	HTTPRequestDenied              bool
	HTTPRequestLengthRequired      bool
	HTTPRequestBodySize            *canon.Option[uint64]
	HTTPRequestMethodInvalid       bool
	HTTPRequestURIInvalid          bool
	HTTPRequestURITooLong          bool
	HTTPRequestHeaderSectionSize   *canon.Option[uint32]
	HTTPRequestHeaderSize          *canon.Option[fieldSize]
	HTTPRequestTrailerSectionSize  *canon.Option[uint32]
	HTTPRequestTrailerSize         *fieldSize
	HTTPResponseIncomplete         bool
	HTTPResponseHeaderSectionSize  *canon.Option[uint32]
	HTTPResponseHeaderSize         *fieldSize
	HTTPResponseBodySize           *canon.Option[uint64]
	HTTPResponseTrailerSectionSize *canon.Option[uint32]
	HTTPResponseTrailerSize        *fieldSize
	HTTPResponseTransferCoding     *canon.Option[string]
	HTTPResponseContentCoding      *canon.Option[string]
	HTTPResponseTimeout            bool
	HTTPUpgradeFailed              bool
	HTTPProtocolError              bool
	LoopDetected                   bool
	ConfigurationError             bool
	InternalError                  *canon.Option[string]
}

func (e *httpError) Error() string { return canon.CaseName(e) }

type dnsError struct {
	Rcode    canon.Option[string]
	InfoCode canon.Option[uint16]
}

type tlsAlert struct {
	AlertID      canon.Option[uint8]
	AlertMessage canon.Option[string]
}

type fieldSize struct {
	FieldName canon.Option[string]
	FieldSize canon.Option[uint32]
}

var errProtocol = &httpError{HTTPProtocolError: true}

// httpErrorOf converts an error of a conn.
func httpErrorOf(err error) *httpError {
	switch {
	case errors.Is(err, io.EOF):
		return &httpError{HTTPResponseIncomplete: true}
	case errors.Is(err, errDenied):
		return &httpError{HTTPRequestDenied: true}
	case errors.Is(err, errRefused), errors.Is(err, errUnreachable): // wasmtime does not distinguish them either
		return &httpError{ConnectionRefused: true}
	case errors.Is(err, errTimeout):
		return &httpError{ConnectionTimeout: true}
	case errors.Is(err, errSocketLimit):
		return &httpError{ConnectionLimitReached: true}
	case errors.Is(err, errCertificate):
		return &httpError{TLSCertificateError: true}
	case errors.Is(err, errHandshake):
		return &httpError{TLSProtocolError: true}
	}
	return &httpError{ConnectionTerminated: true}
}
