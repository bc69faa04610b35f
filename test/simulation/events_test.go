package simulation

import (
	"bufio"
	"context"
	"net/http"
	"strings"
	"sync"
	"time"
)

// eventLog holds what all readers of /v1/events have seen.
type eventLog struct {
	mu   sync.Mutex
	data map[string]string // by id
	next map[string]string // the id after each id
}

// followEvents reads events from random nodes until the end, and continues each stream after the last
// event that it has seen. All readers must see the same events in the same order.
func (c *client) followEvents() {
	for last := ""; !c.ending(); pause(100 * time.Millisecond) {
		ctx, cancel := context.WithTimeout(context.Background(), between(c.random, 0, 5*time.Second))
		req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+c.machines[c.random.IntN(len(c.machines))].httpAddr+"/v1/events", nil)
		must(err)
		req.Header.Set("Last-Event-ID", last)
		if resp, err := c.transport.RoundTrip(req); err == nil {
			last = c.readEvents(bufio.NewReader(resp.Body), last)
			resp.Body.Close()
		}
		cancel()
	}
}

func (c *client) readEvents(stream *bufio.Reader, last string) string {
	event := map[string]string{}
	for {
		line, err := stream.ReadString('\n')
		if err != nil {
			return last
		}
		if field, value, ok := strings.Cut(strings.TrimSpace(line), ": "); ok {
			event[field] = value
			continue
		}
		if id := event["id"]; id != "" {
			if event["event"] != "reset" && event["data"] != "" {
				c.checkEvent(last, id, event["data"])
			}
			last = id
			if c.random.IntN(50) == 0 { // also between the events of one log entry
				return last
			}
		}
		clear(event)
	}
}

func (c *client) checkEvent(last, id, data string) {
	e := &c.events
	e.mu.Lock()
	defer e.mu.Unlock()
	if known, ok := e.data[id]; ok && known != data {
		c.fail("event %s differs between nodes:\n%s\n%s", id, known, data)
	}
	if known, ok := e.next[last]; ok && last != "" && known != id || last == id {
		c.fail("after event %s, one reader has seen %s and another one %s", last, known, id)
	}
	e.data[id], e.next[last] = data, id
	c.count("events")
}
