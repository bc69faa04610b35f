//go:build linux

package endtoend

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/windrow-dev/windrow/test/guests"
	"github.com/windrow-dev/windrow/test/testnode"
)

// node sends plain HTTP requests to a measured node. The Go client would add its own
// time and retries to the measurements.
type node struct {
	*testnode.Node
	client *http.Client
}

func (b *bench) newNode(flags ...string) *node {
	n := &node{
		Node:   testnode.NewMeasured(b.t, b.bin, flags...),
		client: &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 256}, Timeout: 5 * time.Minute},
	}
	n.DefaultTimeouts = true // an earlier commit may lack the flags for others
	b.nodes = append(b.nodes, n)
	return n
}

// start starts a new node and uploads the guests.
func (b *bench) start(ctx context.Context, flags ...string) (*node, error) {
	n := b.newNode(flags...)
	if err := n.start(ctx); err != nil {
		return nil, err
	}
	return n, n.push()
}

// three starts a cluster of three servers, uploads the guests, and returns the leader first.
func (b *bench) three(ctx context.Context) ([]*node, error) {
	all := []*node{b.newNode(), b.newNode(), b.newNode()}
	testnode.Of(b.t, all[0].Node, all[1].Node, all[2].Node).Bootstrap()
	for i, n := range all {
		if err := n.ready(ctx); err != nil {
			return nil, err
		}
		if n.leads() {
			all[0], all[i] = all[i], all[0]
		}
	}
	return all, all[0].push()
}

func (n *node) leads() bool {
	text, err := n.get("/metrics")
	return err == nil && bytes.Contains(text, []byte("\nwindrow_leader 1"))
}

// start starts the process and waits until it is ready.
func (n *node) start(ctx context.Context) error {
	n.Launch()
	return n.ready(ctx)
}

// ready polls without a pause, so that it does not add to the measured time.
func (n *node) ready(ctx context.Context) error {
	for begun := time.Now(); ; {
		if resp, err := n.client.Get(n.URL() + "/readyz"); err == nil {
			_, _ = io.Copy(io.Discard, resp.Body)
			_ = resp.Body.Close()
			if resp.StatusCode == http.StatusOK {
				return nil
			}
		}
		if ctx.Err() != nil || time.Since(begun) > time.Minute {
			return errors.Join(errors.New("the node does not become ready"), ctx.Err())
		}
	}
}

func (n *node) get(path string) ([]byte, error) {
	resp, err := n.client.Get(n.URL() + path)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	return io.ReadAll(resp.Body)
}

func (n *node) getJSON(path string, out any) error {
	text, err := n.get(path)
	if err != nil {
		return err
	}
	return json.Unmarshal(text, out)
}

// send sends a request and returns an error unless it succeeds.
func (n *node) send(method, path, kind string, body []byte) error {
	_, err := n.ask(method, path, kind, body)
	return err
}

// ask works like send and returns the response body.
func (n *node) ask(method, path, kind string, body []byte) ([]byte, error) {
	req, err := http.NewRequest(method, n.URL()+path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	req.Header.Set("Content-Type", kind)
	resp, err := n.client.Do(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err == nil && resp.StatusCode/100 != 2 {
		err = fmt.Errorf("%s %s: %s: %.300s", method, path, resp.Status, text)
	}
	return text, err
}

// push uploads the guests noop and sleep.
func (n *node) push() error {
	for _, name := range []string{guests.Noop, guests.Sleep} {
		if err := n.send(http.MethodPut, "/v1/modules/"+name, "application/wasm", guests.Wasm(name)); err != nil {
			return err
		}
	}
	return nil
}

// rss returns the resident memory of the process in MiB, without mapped files,
// which belong to the page cache.
func (n *node) rss() float64 { return n.memory("RssAnon") }

// disk returns the size of the data folder in MiB.
func (n *node) disk() float64 { return float64(n.DiskUse(".")) / (1 << 20) }
