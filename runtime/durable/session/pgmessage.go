package session

import (
	"bytes"
	"encoding/binary"
	"iter"
	"strconv"
)

// A message of PostgreSQL consists of a type byte, a 32-bit length that includes itself, and a body. Only the messages that
// start a session have no type. The names below are those in "Message Formats" of PostgreSQL's manual.
//
// The bytes come from a guest or a server, and a splitter truncates long messages. So no function here assumes a valid body.
const (
	lengthSize        = 4
	headerSize        = 1 + lengthSize
	startupHeaderSize = lengthSize + 4 // with the protocol version or a request code
	countSize         = 2              // of the number of items before a list
)

// Types of the driver's messages.
const (
	msgBind         = 'B'
	msgClose        = 'C'
	msgCopyData     = 'd'
	msgCopyDone     = 'c'
	msgCopyFail     = 'f'
	msgDescribe     = 'D'
	msgExecute      = 'E'
	msgFlush        = 'H'
	msgFunctionCall = 'F'
	msgParse        = 'P'
	msgPassword     = 'p'
	msgQuery        = 'Q'
	msgSync         = 'S'
	msgTerminate    = 'X'
)

// Types of the server's messages.
const (
	msgBindComplete         = '2'
	msgCloseComplete        = '3'
	msgCommandComplete      = 'C'
	msgCopyInResponse       = 'G'
	msgDataRow              = 'D'
	msgErrorResponse        = 'E'
	msgNoData               = 'n'
	msgNotificationResponse = 'A'
	msgParameterDescription = 't'
	msgParameterStatus      = 'S'
	msgParseComplete        = '1'
	msgReadyForQuery        = 'Z'
)

// Transaction statuses in ReadyForQuery. A failed transaction has a third one.
const (
	txIdle   = 'I'
	txActive = 'T'
)

// Fields of an ErrorResponse.
const (
	fieldCode              = 'C' // SQLSTATE
	fieldLocalizedSeverity = 'S'
	fieldMessage           = 'M'
	fieldRoutine           = 'R'
	fieldSeverity          = 'V'
)

// SQLSTATE codes.
const (
	connectionFailure = "08006"
	uniqueViolation   = "23505"
)

// Close and Describe have one of these before the name of their target.
const (
	targetPortal    = "P"
	targetStatement = "S"
)

const (
	emptyList        = "\x00\x00"
	terminateMessage = string(msgTerminate) + "\x00\x00\x00\x04"
)

// isPostgresStart recognizes the messages that start a session, or ask for encryption.
func isPostgresStart(p []byte) bool {
	const (
		protocolVersion = 3
		specialRequest  = 1234 // such as SSLRequest
	)
	if len(p) < startupHeaderSize {
		return false
	}
	length := binary.BigEndian.Uint32(p)
	major := binary.BigEndian.Uint16(p[lengthSize:])
	return length < 1<<16 && (major == protocolVersion || major == specialRequest)
}

// messageSize returns the size of a whole message according to its header.
func messageSize(header []byte) int { return 1 + int(binary.BigEndian.Uint32(header[1:])) }

// isComplete reports whether a message has the size that its header declares.
func isComplete(m []byte) bool { return len(m) >= headerSize && messageSize(m) == len(m) }

// messages yields the complete messages at the start of b. They alias b.
func messages(b []byte) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		for len(b) >= headerSize {
			size := messageSize(b)
			if size < headerSize || size > len(b) || !yield(b[:size]) {
				return
			}
			b = b[size:]
		}
	}
}

// message encodes a message.
func message(kind byte, body string) []byte {
	header := binary.BigEndian.AppendUint32([]byte{kind}, uint32(lengthSize+len(body)))
	return append(header, body...)
}

// skip returns b without its first n bytes, or nothing if it is shorter.
func skip(b []byte, n int) []byte { return b[min(n, len(b)):] }

// cutString splits b after a null-terminated string.
func cutString(b []byte) (s string, rest []byte) {
	before, rest, _ := bytes.Cut(b, []byte{0})
	return string(before), rest
}

// decodeParse returns the name and the SQL of a Parse message. Both are empty for nil.
func decodeParse(m []byte) (name, sql string) {
	name, rest := cutString(skip(m, headerSize))
	sql, _ = cutString(rest)
	return name, sql
}

// decodeBind returns the name of the statement in a Bind message, and the bytes after it.
func decodeBind(m []byte) (name string, parameters []byte) {
	_, afterPortal := cutString(m[headerSize:])
	return cutString(afterPortal)
}

// parameterValues returns the parameters from decodeBind by their numbers: "1" for $1. NULL is empty.
// It needs at least countSize bytes.
func parameterValues(parameters []byte) map[string][]byte {
	const formatSize = 2
	formats := int(binary.BigEndian.Uint16(parameters))
	rest := skip(parameters, countSize+formats*formatSize+countSize)
	values := map[string][]byte{}
	for number := 1; len(rest) >= lengthSize; number++ {
		length := max(0, int(int32(binary.BigEndian.Uint32(rest)))) // -1 is NULL
		end := min(len(rest), lengthSize+length)
		values[strconv.Itoa(number)] = rest[lengthSize:end]
		rest = rest[end:]
	}
	return values
}

// fatalMessage returns an ErrorResponse that tells the driver why its connection ends.
func fatalMessage(cause error) []byte {
	field := func(kind rune, value string) string { return string(kind) + value + "\x00" }
	fields := field(fieldLocalizedSeverity, "FATAL") +
		field(fieldSeverity, "FATAL") +
		field(fieldCode, connectionFailure) +
		field(fieldMessage, cause.Error())
	return message(msgErrorResponse, fields+"\x00")
}

// serverError is the message ErrorResponse.
type serverError []byte

func (e serverError) field(letter byte) string {
	for f := range bytes.SplitSeq(e[headerSize:], []byte{0}) {
		if len(f) > 0 && f[0] == letter {
			return string(f[1:])
		}
	}
	return ""
}

func (e serverError) Error() string { return e.field(fieldMessage) }

// errorIn returns the first ErrorResponse in an answer as a serverError, or nil.
func errorIn(answer []byte) error {
	for m := range messages(answer) {
		if m[0] == msgErrorResponse {
			return serverError(m)
		}
	}
	return nil
}
