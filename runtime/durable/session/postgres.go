package session

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/sdk/abi"
)

// postgres tracks a session with PostgreSQL by watching the messages in both directions. Its exported fields are stored
// at a wait, and are enough to rebuild the session on a new stream.
type postgres struct {
	// Startup is the driver's StartupMessage, which is replayed to log in on a new stream. It is nil until the driver has sent it,
	// and empty if the login cannot be repeated.
	Startup []byte `json:"startup"`
	// Setup holds the statements that restore the session.
	Setup [][]byte `json:"setup,omitempty"`
	// Prepared holds the Parse message of each prepared statement, by name.
	Prepared map[string][]byte `json:"prepared,omitempty"`
	// Settings holds the names of custom settings, such as app.tenant, which PostgreSQL does not list.
	Settings []string `json:"settings,omitempty"`
	// ExactlyOnce reports that a login has shown the option exactly_once.
	ExactlyOnce bool `json:"exactly_once,omitempty"`

	traffic
	setupStale      bool            // Setup may be out of date
	localSettings   bool            // the transaction may have its own settings, which hide the session's values
	calledCode      bool            // the transaction has called stored code, whose lasting changes show only at its end
	computedSetting bool            // SQL has computed the name of a setting, so Settings may be incomplete
	functions       map[string]bool // the names of functions that the driver may have called
}

// traffic is the state of one stream.
//
// The server ends its answer to a login, Query, FunctionCall or Sync with one ReadyForQuery. Code that sends one of these
// must count it in unanswered, because exchange reads until that is zero.
type traffic struct {
	out, in          splitter
	status           byte   // of the transaction, at the last ReadyForQuery; 0 before the first
	unanswered       int    // number of ReadyForQuery messages that are still to come
	markerTable      string // the connection's name, a space and the table of commit markers; empty without exactly_once
	extended         bool   // the last statement was a prepared one
	backslashEscapes bool   // standard_conforming_strings is off
	held             []byte // see CommitMarkers.Hold
	scanned          int    // bytes of held that do not end a request
	ended            bool   // the reason for the end of the stream is known
	outage           Outage
}

// Limits on the memory of a session.
const (
	maxPrepared  = 1000
	maxSettings  = 100
	maxFunctions = 10_000
	maxUnread    = 64 << 20 // bytes
)

// sent tracks bytes from the driver.
func (pg *postgres) sent(p []byte) {
	var m []byte
	for len(p) > 0 && pg.Startup == nil {
		m, p = pg.out.next(p, startupHeaderSize, measureStartup)
		// A request for encryption can come first. Unlike a protocol version, its code does not start with a zero.
		if m != nil && m[lengthSize] == 0 {
			pg.Startup = bytes.Clone(m)
			pg.unanswered = 1
		}
	}
	for len(p) > 0 {
		m, p = pg.out.next(p, headerSize, measureSent)
		if m != nil {
			pg.trackSent(m)
		}
	}
}

func measureStartup(header []byte) (bodySize int, keep bool) {
	return int(binary.BigEndian.Uint32(header)) - startupHeaderSize, true
}

func measureSent(header []byte) (bodySize int, keep bool) {
	return messageSize(header) - headerSize, header[0] != msgCopyData
}

// measureReceived keeps only the bodies that trackReceived reads. Other messages still reach it, as a header without a body.
func measureReceived(header []byte) (bodySize int, keep bool) {
	kind := header[0]
	return messageSize(header) - headerSize, kind == msgReadyForQuery || kind == msgParameterStatus || kind == msgErrorResponse
}

// trackSent tracks a message of the driver, which may be truncated. It returns the statements that the message runs.
// A prepared statement counts when it is bound.
func (pg *postgres) trackSent(m []byte) (list []statement) {
	switch m[0] {
	case msgQuery:
		sql, _ := cutString(m[headerSize:])
		list = pg.analyze(sql)
		pg.extended = false
		delete(pg.Prepared, "") // a simple query destroys the unnamed statement
		pg.unanswered++
	case msgFunctionCall:
		list = []statement{{effect: ordinary}}
		pg.unanswered++
	case msgSync:
		pg.unanswered++
	case msgTerminate:
		pg.ended = true
	case msgParse:
		pg.trackParse(m)
	case msgClose:
		target, _ := cutString(m[headerSize:])
		if name, isStatement := strings.CutPrefix(target, targetStatement); isStatement {
			delete(pg.Prepared, name)
		}
	case msgPassword: // only a connection of the type tcp asks for one, and it cannot log in again
		pg.Startup = []byte{}
	case msgBind:
		pg.extended = true
		list = []statement{pg.boundStatement(m)}
	}
	for _, s := range list {
		pg.trackStatement(s)
	}
	return list
}

// trackParse remembers a prepared statement. If one is dropped at the limit, the server reports it as missing after a wait.
// With commit markers there is no limit, because any statement could be a COMMIT.
func (pg *postgres) trackParse(m []byte) {
	if pg.Prepared == nil {
		pg.Prepared = map[string][]byte{}
	}
	name, _ := decodeParse(m)
	if len(pg.Prepared) < maxPrepared || name == "" || pg.markerTable != "" {
		pg.Prepared[name] = bytes.Clone(m)
	}
}

// boundStatement returns the statement that a Bind message refers to. An unknown one counts as ordinary.
func (pg *postgres) boundStatement(bind []byte) statement {
	name, parameters := decodeBind(bind)
	_, sql := decodeParse(pg.Prepared[name])
	if list := pg.analyze(inlineSettingNames(sql, parameters)); len(list) > 0 {
		return list[0]
	}
	return statement{effect: ordinary}
}

func (pg *postgres) trackStatement(s statement) {
	pg.setupStale = pg.setupStale || s.changesSession
	pg.localSettings = pg.localSettings || s.setsLocal
	pg.calledCode = pg.calledCode || s.callsCode
	pg.computedSetting = pg.computedSetting || s.computesName
	for _, name := range s.settings {
		if len(pg.Settings) < maxSettings && !slices.Contains(pg.Settings, name) {
			pg.Settings = append(pg.Settings, name)
		}
	}
}

var boundSettingName = regexp.MustCompile(`(?i)set_config"?\s*\(\s*\$\d+`)

// inlineSettingNames replaces the parameters that name settings: set_config($1, $2, false) becomes
// set_config('app.tenant', $2, false). The result is only analyzed, and never sent.
func inlineSettingNames(sql string, parameters []byte) string {
	if len(parameters) < countSize || !strings.Contains(strings.ToLower(sql), "set_config") {
		return sql
	}
	values := parameterValues(parameters)
	return boundSettingName.ReplaceAllStringFunc(sql, func(call string) string {
		start, number, _ := strings.Cut(call, "$")
		name := fmt.Sprintf("%.200s", values[number])
		return start + "'" + strings.ReplaceAll(name, "'", " ") + "'"
	})
}

// analyze returns the statements in sql, and tracks the functions that it may call. Without commit markers, only changes
// to the session matter, so it returns nothing for a plain read or write.
func (pg *postgres) analyze(sql string) []statement {
	lower := strings.ToLower(sql)
	pg.trackFunctions(lower)
	if pg.markerTable == "" && isPlain(strings.TrimPrefix(lower, "begin;")) {
		return nil
	}
	return statements(sql)
}

// trackFunctions remembers each word before an opening parenthesis. That includes keywords such as "values", which is
// harmless: captureState only looks up the names of real functions.
func (pg *postgres) trackFunctions(sql string) {
	const (
		maxIdentifier = 63 // bytes, in PostgreSQL
		quoteOrSpace  = "\" \t\r\n"
		separators    = quoteOrSpace + ".,;'=<>+-*/|["
	)
	if pg.functions == nil {
		pg.functions = map[string]bool{}
	}
	lastParenthesis := max(0, strings.LastIndexByte(sql, '('))
	for before := range strings.SplitSeq(sql[:lastParenthesis], "(") {
		before = strings.TrimRight(before, quoteOrSpace)
		name := before[strings.LastIndexAny(before, separators)+1:]
		if len(name) <= maxIdentifier && !pg.functions[name] && len(pg.functions) < maxFunctions {
			pg.functions[strings.Clone(name)] = true
		}
	}
}

// received tracks bytes from the server.
func (pg *postgres) received(p []byte) {
	for len(p) > 0 && pg.Startup != nil {
		var m []byte
		m, p = pg.in.next(p, headerSize, measureReceived)
		if m != nil {
			pg.trackReceived(m)
		}
	}
}

func (pg *postgres) trackReceived(m []byte) {
	kind, body := m[0], m[headerSize:]
	if kind == msgCopyInResponse && pg.extended {
		pg.unanswered = 0 // during COPY, the server ignores the Sync that has followed Execute
	}
	if len(body) == 0 {
		return
	}
	switch kind {
	case msgReadyForQuery:
		pg.status = body[0]
		pg.unanswered = max(pg.unanswered-1, 0)
		if pg.status == txIdle {
			pg.setupStale = pg.setupStale || pg.calledCode
			pg.localSettings = false
			pg.calledCode = false
		}
	case msgErrorResponse:
		pg.receivedError(m)
	case msgParameterStatus:
		name, value := cutString(body[:len(body)-1]) // without the value's terminator
		switch name {
		case abi.ExactlyOnceParameter:
			pg.markerTable = string(value)
			pg.ExactlyOnce = true
		case "standard_conforming_strings":
			pg.backslashEscapes = string(value) == "off"
		}
	}
}
