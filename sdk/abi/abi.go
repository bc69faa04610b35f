// Package abi defines the numbers of the guest ABI, version 1: the operations of
// windrow.call and its errors. The server and the SDK for guests use them. docs/reference/abi.md
// is generated from the comments. Numbers are never reused.
package abi

// Version is the version of the ABI, which modules name in their manifests.
const Version = 1

// Operations of windrow.call. Their numbers are part of the ABI.
const (
	OpOutput    int32 = 1  // sets the result and replaces an earlier one
	OpFail      int32 = 2  // {type, message, retry, after}: fails the attempt
	OpLog       int32 = 3  // a line for the attempt's log. A multiple of 4096 bytes counts as a full buffer, whose line the next call continues
	OpProgress  int32 = 4  // JSON that describes the progress
	OpRemaining int32 = 5  // returns the milliseconds until the soft time limit or the deadline, as a decimal number
	OpSpawn     int32 = 6  // a canvas, or {workflow, params}, to run when the attempt waits or ends; returns the id of its run
	OpDefer     int32 = 7  // {state, wait, after}: ends the attempt and defers the task, which continues in a new instance
	OpReplace   int32 = 8  // a canvas whose result becomes the task's; returns the id of its run
	OpKeep      int32 = 9  // JSON for the next attempts of the task; stored durably when the call returns
	OpKept      int32 = 10 // returns the checkpoint of the task, or nothing
	OpHTTP      int32 = 11 // an HTTP request through a connection; returns the response
	OpFiles     int32 = 12 // only for language runtimes, in windrow_load: returns the next tar archive to mount, or nothing
	OpConnect   int32 = 13 // {host, port}: opens a stream to a connection; returns its number and flags
	OpSend      int32 = 14 // sends bytes to a stream; returns when all are sent
	OpReceive   int32 = 15 // returns the next bytes from a stream, or nothing at its end
	OpOffer     int32 = 45 // {path, size}: returns true if the call keeps this file as an output; SHARE must then send its content
	OpClose     int32 = 16 // closes a stream
	OpPoll      int32 = 17 // waits until a stream is ready
	OpTrySend   int32 = 18 // sends as many bytes to a stream as possible without waiting; returns their number
	OpGet       int32 = 20 // {key, shared}: returns the value of a state key as JSON, or nothing
	OpChange    int32 = 21 // {key, shared, value or add or delete, ttl}: changes a state key, together with the result of the attempt
	OpCommit    int32 = 22 // makes the changes of the state take effect now; they are stored durably when the call returns
	OpDiscard   int32 = 23 // drops the changes of the state that have not taken effect
	OpDescribe  int32 = 24 // the name of a connection: returns its type, host, schema and other public fields as JSON
	OpEmit      int32 = 25 // {asset, extra}: reports a change of an asset; it is stored durably when the call returns
	OpEvents    int32 = 26 // the name of an asset: returns its newest events as JSON, oldest first
	OpStart     int32 = 27 // a canvas to run now, also if the attempt fails; returns the id of its run. It is stored durably when the call returns
	OpSecret    int32 = 28 // the name of a secret that the task declares: returns its value
	OpVariable  int32 = 29 // the name of a variable: returns its value as JSON, or nothing
	OpEnv       int32 = 30 // only for language runtimes, in windrow_load: returns the environment variables with secrets or variables, and DAGs' settings, as JSON
	OpPresign   int32 = 31 // {method, url, headers, expires}: signs a URL of S3 with the key of a connection; returns {url}
	OpAPI       int32 = 32 // a request to the endpoints of the API that read and revoke tasks; returns the response

	OpRuns        int32 = 33 // {task}, {id} or {workflow, from, to, state, oldest_first, limit}: returns runs of workflows
	OpSteps       int32 = 34 // {run, step, results, after}: returns the steps of a run, or one step with the items of its map
	OpResult      int32 = 35 // {task, offset}: returns a part of a result that STEPS has left out
	OpTrigger     int32 = 36 // {workflow, params, logical_date, labels, note}: starts a run of a workflow now; returns its id
	OpSetVariable int32 = 37 // {name, value, description, if_absent}: stores a variable, or deletes it if there is no value
	OpShared      int32 = 38 // a decimal number, counting from 0: returns the next piece of the files of the run and the call, or nothing at their end
	OpShare       int32 = 39 // the next piece of the attempt's changes of the shared files, or of an output; they take effect together with its result
	OpWait        int32 = 40 // {runs, any, signals, after, cancelled, cancel, send}: waits without a worker slot; returns the envelope of the next attempt
	OpDebug       int32 = 41 // only in a replay: shows a text to the user; returns the next line of input, or nothing at its end
	OpRefuse      int32 = 42 // {type, message}: fails the attempt for good, whatever the guest does next. Without bytes, it returns that refusal, or nothing
	OpResolve     int32 = 43 // {host, port}: returns the addresses of a public host, or the names of a public address
	OpCancelled   int32 = 44 // returns "revoked" or "timeout" if the running code must clean up and end; that word as the argument acknowledges it
	OpMask        int32 = 46 // JSON: hides its strings in logs and errors; in objects, only those with names such as password
	OpCompute     int32 = 47 // only for language runtimes: cryptography, time zones and collation, computed in the sandbox
)

// Answers of CANCELLED.
const (
	CancelledRevoked = "revoked"
	CancelledTimeout = "timeout"
)

// PollCancelled takes the place of a stream's number in POLL. It is ready once for each new answer of CANCELLED.
const PollCancelled = 0

// Waiting is the result of an entry point that has called WAIT, in a module that exports windrow_resume.
const Waiting = 2

// StreamSecure is a flag in the answer of CONNECT. The link to the external system is
// encrypted as its connection says, or the host speaks the protocol itself. So
// the guest needs no TLS.
const StreamSecure = 1

// A guest can let the host start TLS on a stream without the flag StreamSecure. Its first bytes are
// then one line: TLSRequest, TLSVerify or TLSRequire, a space, and the name of the server. The host
// answers with one line: TLSAnswer and TLSDone, or TLSAnswer, another word, a space and a message.
const (
	TLSRequest     = "\x16windrow-tls "
	TLSVerify      = "verify"  // verify the server's certificate
	TLSRequire     = "require" // accept any certificate
	TLSAnswer      = "\x17windrow-tls "
	TLSDone        = "ok"
	TLSCertificate = "certificate" // the certificate cannot be verified
	TLSFailed      = "failed"
)

// ExactlyOnceParameter is a parameter that a connection to PostgreSQL reports at the login if it has the option exactly_once.
// Its value is the name of the connection, a space, and the table for marks.
// If the login fails, the field "routine" of the error has this name instead.
const ExactlyOnceParameter = "windrow.exactly_once"

// PollSend is added to a stream's number in POLL to wait until the stream accepts bytes.
const PollSend = 1 << 31

// MaxStreams is the maximum number of open streams of an attempt.
const MaxStreams = 32

// Negative results of windrow.call. windrow.read then returns an error message.
const (
	CodeUnknown           = -1  // the operation does not exist
	CodePointer           = -2  // the bytes are outside the guest's memory
	CodeSize              = -3  // too many bytes for the operation
	CodeSoft              = -4  // the soft time limit has passed: finish
	CodeArgument          = -5  // the bytes are not valid for the operation
	CodeMoment            = -6  // not allowed now: after DEFER and REPLACE, only LOG, PROGRESS, REMAINING and FAIL are
	CodeRefused           = -7  // the cluster refused the operation; the message has the reason
	CodeAgain             = -8  // no bytes have arrived in the given time
	CodeUnreachable       = -9  // the external system is unreachable
	CodeConnectionRefused = -10 // the external system refused the connection or the login
	CodeTimedOut          = -11 // the external system did not respond in time
	CodeConflict          = -12 // another task has changed a state key that this attempt has read
	CodeReset             = -13 // the stream is lost, or the other side has closed it and accepts no more bytes
)
