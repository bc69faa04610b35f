package simulation

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"slices"
	"time"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// client sends each request to a random node. Unlike the SDKs, it never asks for a minimum index,
// so it sees what two independent programs would see.
type client struct {
	*world
	random *rand.Rand
}

func (w *world) newClient(r *rand.Rand) *client { return &client{world: w, random: r} }

type request struct {
	method, path string
	body         any    // bytes, or a value to encode
	key          string // idempotency key
	into         any    // receives the body of a 2xx response
	// refusals are the codes that the caller expects, beside those of a cluster with faults.
	refusals []string
	mayFail  bool // any refusal is expected
}

// outcome says what a client knows about its request.
type outcome int

const (
	done    outcome = iota
	refused         // by a code in request.refusals
	notDone         // the cluster is unavailable, and has done nothing
	unknown
)

// once sends a request once. An unexpected refusal fails the test.
func (c *client) once(q request) outcome {
	to := c.machines[c.random.IntN(len(c.machines))]
	status, body, err := c.send(to, &q)
	var dial *net.OpError
	var problem wire.Problem
	switch {
	case errors.As(err, &dial) && dial.Op == "dial" && q.method != "GET" && q.key == "": // net/http repeats the others
		return notDone
	case err != nil:
		return unknown
	case status < 300:
		if q.into != nil {
			must(json.Unmarshal(body, q.into))
		}
		return done
	case json.Unmarshal(body, &problem) != nil:
	case slices.Contains(q.refusals, problem.Code), q.mayFail && status != http.StatusInternalServerError:
		return refused
	case problem.Code == wire.CodeNoLeader && q.key == "", problem.Code == wire.CodeDiskFull && q.key == "":
		return notDone
	case slices.Contains([]string{wire.CodeNoLeader, wire.CodeDiskFull, wire.CodeUnknownOutcome, wire.CodeBusy, wire.CodeTimeout}, problem.Code):
		return unknown
	}
	c.fail("%s %s on %s: %d %.500s", q.method, q.path, to.name, status, body)
	return unknown
}

func (c *client) send(to *machine, q *request) (status int, body []byte, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), between(c.random, 2*time.Second, 20*time.Second))
	defer cancel()
	sent, contentType := []byte(nil), wire.TypeJSON
	switch b := q.body.(type) {
	case nil:
	case []byte:
		sent, contentType = b, "application/wasm"
	default:
		sent = encode(b)
	}
	req, err := http.NewRequestWithContext(ctx, q.method, "http://"+to.httpAddr+q.path, bytes.NewReader(sent))
	must(err)
	req.Header.Set("Content-Type", contentType)
	if q.key != "" {
		req.Header.Set("Idempotency-Key", q.key)
	}
	resp, err := c.transport.RoundTrip(req)
	if err != nil {
		return 0, nil, err
	}
	defer resp.Body.Close()
	body, err = io.ReadAll(resp.Body)
	return resp.StatusCode, body, err
}

// insist repeats a request until it is done or refused. It must be safe to repeat.
func (c *client) insist(q request) (result outcome) {
	c.eventually(q.method+" "+q.path, func() error {
		result = c.once(q)
		if result == done || result == refused {
			return nil
		}
		return errors.New("the cluster is unavailable")
	})
	return result
}

// get reads an object that must exist.
func get[T any](c *client, path string) (object T) {
	c.insist(request{method: "GET", path: path, into: &object})
	return object
}

// newKey returns a text that no other call of it returns.
func (w *world) newKey() string { return fmt.Sprint("k", w.ticks.Add(1)) }

func encode(v any) []byte {
	b, err := json.Marshal(v)
	must(err)
	return b
}
