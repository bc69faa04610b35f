package wire

// Headers of requests and responses that HTTP itself does not define.
const (
	// HeaderNamespace selects the namespace, like ?namespace=.
	HeaderNamespace = "X-Windrow-Namespace"
	// HeaderUser names the person who answers an approval that has assignees. It counts only without
	// authentication or with the administrator's token.
	HeaderUser = "X-Windrow-User"
	// HeaderIndex is part of every response. It is the log index that the
	// response reflects. Pass it as ?min_index= to make any node wait until it
	// has applied that index.
	HeaderIndex = "X-Windrow-Index"
	// HeaderIdempotencyKey makes a POST request safe to repeat for 24 hours.
	HeaderIdempotencyKey = "Idempotency-Key"
	// HeaderKeyTTL shortens the lifetime of the idempotency key. With "5m" or
	// less, the server forgets the key after five minutes. Use it for keys that
	// only protect retries, because the number of stored keys is limited.
	HeaderKeyTTL = "Idempotency-Key-TTL"
	// HeaderReplayed marks the response to a repeated request.
	HeaderReplayed = "Idempotency-Replayed"
)

// BriefKey is the value of HeaderKeyTTL for keys that the Go client generates.
const BriefKey = "5m"

// Content types of request and response bodies.
const (
	TypeJSON       = "application/json"
	TypeNDJSON     = "application/x-ndjson"
	TypeWasm       = "application/wasm"
	TypeGzip       = "application/gzip" // source archives
	TypePython     = "text/x-python"
	TypeJavaScript = "text/javascript"
	TypeProblem    = "application/problem+json"
	TypeBinary     = "application/octet-stream"
	TypeForm       = "multipart/form-data"
	TypeYAML       = "application/yaml"
	TypeMsgpack    = "application/vnd.msgpack"
)

// Values of ?consistency=.
const (
	// Stale returns the current state of the node that receives the request.
	Stale = "stale"
	// Linearizable returns a state at least as new as the start of the request.
	Linearizable = "linearizable"
)

// Limits that client and server share.
const (
	// MaxBatch is the largest number of calls in one batch.
	MaxBatch = 10_000
	// MaxDepth is the maximum nesting depth of the JSON in a request.
	MaxDepth = 200
)
