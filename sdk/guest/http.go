package guest

import (
	"bytes"
	"encoding/json"
	"fmt"
)

// Connections allows a task to use connections of its namespace, for example
// with [Context.HTTP]. It adds the capabilities connection:NAME to the module's
// manifest.
func Connections(names ...string) Option { return prefixed("connection:", names) }

// HTTP is a connection to an external system. The cluster makes the requests
// and adds the address and the credentials. The task never sees them.
type HTTP struct {
	ctx  *Context
	name string
}

// HTTP returns a connection of the task's namespace. The task must declare it
// with [Connections].
func (c *Context) HTTP(connection string) HTTP { return HTTP{c, connection} }

// Request is an HTTP request through a connection.
type Request struct {
	Method  string
	Path    string            // relative to the connection's URL, with an optional query
	Headers map[string]string // the headers of the connection take precedence
	Body    []byte            // at most 128 KiB
}

// Response is the response of the external system, with any status. Redirects
// are not followed.
type Response struct {
	Status  int
	Headers map[string]string // by canonical name, such as Content-Type
	Body    []byte            // at most 1 MiB
}

// OK reports whether the status is 2xx.
func (r *Response) OK() bool { return r.Status >= 200 && r.Status < 300 }

// JSON decodes the body of a successful response into v, a pointer. It returns
// an error for any other status.
func (r *Response) JSON(v any) error {
	if !r.OK() {
		return Errorf("http_status", "status %d: %.200s", r.Status, r.Body)
	}
	if err := json.Unmarshal(r.Body, v); err != nil {
		return fmt.Errorf("cannot decode the response as %T: %w", v, err)
	}
	return nil
}

// Get requests a path.
func (h HTTP) Get(path string) (*Response, error) { return h.Do(Request{Method: "GET", Path: path}) }

// Post sends a value as JSON to a path.
func (h HTTP) Post(path string, v any) (*Response, error) {
	b, err := encode(v)
	if err != nil {
		return nil, err
	}
	return h.Do(Request{Method: "POST", Path: path, Headers: map[string]string{"Content-Type": "application/json"}, Body: b})
}

// httpAsk and httpAnswer are the first lines of OpHTTP's argument and answer.
// The bodies follow them.
type httpAsk struct {
	Connection string            `json:"connection"`
	Method     string            `json:"method"`
	Path       string            `json:"path"`
	Headers    map[string]string `json:"headers,omitempty"`
}

type httpAnswer struct {
	Status  int               `json:"status"`
	Headers map[string]string `json:"headers"`
}

// Do makes a request. An error means that there is no response, because the
// connection cannot be used or the system was not reached. The system may have
// received the request anyway.
func (h HTTP) Do(r Request) (*Response, error) {
	if h.ctx.cancellation.acknowledge(h.ctx.host) != "" {
		return nil, ErrCancelled
	}
	head, err := encode(httpAsk{h.name, r.Method, r.Path, r.Headers})
	if err != nil {
		return nil, err
	}
	raw, err := h.ctx.host.Call(OpHTTP, append(append(head, '\n'), r.Body...))
	if err != nil {
		return nil, err
	}
	line, body, _ := bytes.Cut(raw, []byte{'\n'})
	var a httpAnswer
	if err := json.Unmarshal(line, &a); err != nil {
		return nil, fmt.Errorf("the host's response: %w", err)
	}
	return &Response{Status: a.Status, Headers: a.Headers, Body: body}, nil
}
