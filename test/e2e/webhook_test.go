package e2e

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/guests"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
)

const hookSecret = "0123456789abcdef-e2e"

// hookKey writes a key for secrets.
func hookKey(t *testing.T) string { return testnode.SecretsKey(t) }

// hookReceiver receives webhook deliveries. At random, it fails, or sends no
// response until the sender disconnects.
type hookReceiver struct {
	t     *testing.T
	moody bool

	mu     sync.Mutex
	random *rand.Rand
	got    map[string][]hookEvent // events by webhook in order, without duplicates
	seen   map[string]bool
	asked  int
}

type hookEvent struct {
	ID      string `json:"id"`
	Type    string `json:"type"`
	Webhook string `json:"webhook"`
	TaskID  string `json:"task_id"`
	RunID   string `json:"run_id"`
}

func newHookReceiver(t *testing.T, moody bool) (*hookReceiver, string) {
	t.Helper()
	r := &hookReceiver{t: t, moody: moody, random: rand.New(rand.NewPCG(3, 5)), got: map[string][]hookEvent{}, seen: map[string]bool{}}
	s := httptest.NewServer(r)
	t.Cleanup(s.Close)
	return r, s.URL
}

func (r *hookReceiver) ServeHTTP(w http.ResponseWriter, q *http.Request) {
	body, err := io.ReadAll(q.Body)
	if err != nil {
		return // the node was killed
	}
	mac := hmac.New(sha256.New, []byte(hookSecret))
	fmt.Fprintf(mac, "%s.%s.%s", q.Header.Get("webhook-id"), q.Header.Get("webhook-timestamp"), body)
	if got := q.Header.Get("webhook-signature"); got != "v1,"+base64.StdEncoding.EncodeToString(mac.Sum(nil)) {
		r.t.Errorf("signature %q of %s is not right", got, body)
	}
	r.mu.Lock()
	r.asked++
	mood := r.random.IntN(20)
	r.mu.Unlock()
	switch {
	case r.moody && mood == 0:
		<-q.Context().Done()
		return
	case r.moody && mood == 1:
		w.WriteHeader(http.StatusServiceUnavailable)
		return
	}
	var e hookEvent
	if err := json.Unmarshal(body, &e); err != nil || e.ID != q.Header.Get("webhook-id") {
		r.t.Errorf("%s under id %s: %v", body, q.Header.Get("webhook-id"), err)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if key := e.Webhook + " " + e.ID; !r.seen[key] {
		r.seen[key] = true
		r.got[e.Webhook] = append(r.got[e.Webhook], e)
	}
}

func (r *hookReceiver) events(webhook string) []hookEvent {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.got[webhook])
}

// TestWebhooksSurviveKills sends webhooks to an unreliable receiver while the
// leader is killed repeatedly. The end of every task must arrive at least once,
// with a signature. A webhook with ordered delivery must receive the events in
// the order of the log.
func TestWebhooksSurviveKills(t *testing.T) {
	t.Parallel()
	key := hookKey(t)
	r, url := newHookReceiver(t, true)
	c := testnode.NewCluster(t, 3, "--secrets-key-file", key, "--egress-allow", "127.0.0.1")
	testnode.Push(t, c.Client(), guests.Noop)
	secret, timeout, many := hookSecret, wire.Duration(400*time.Millisecond), uint32(8)
	for name, concurrency := range map[string]*uint32{"ordered": nil, "quick": &many} {
		if _, err := c.Client().Webhooks.Put(t.Context(), name, wire.WebhookSettings{URL: url + "/" + name, Events: []string{"task.success"},
			Secret: &secret, Timeout: &timeout, Concurrency: concurrency}); err != nil {
			t.Fatal(err)
		}
	}
	tasks, rounds := size(40, 1000), 4
	var want []string
	for round := range rounds {
		for sent := 0; sent < tasks; sent += 20 {
			ids, err := c.Client().Tasks.SubmitBatch(t.Context(), slices.Repeat([]wire.Call{{Task: guests.Noop + ".main"}}, 20))
			if err != nil {
				t.Fatal(err)
			}
			want = append(want, ids...)
		}
		if round < rounds-1 {
			l := c.Leader()
			l.Kill()
			l.Start()
		}
	}
	for _, name := range []string{"ordered", "quick"} {
		testnode.Poll(t, "webhook "+name+" to deliver all", func() error {
			if n := len(r.events(name)); n < len(want) {
				return fmt.Errorf("%d of %d arrived", n, len(want))
			}
			w, err := c.Client().Webhooks.Get(t.Context(), name)
			if err == nil && w.Pending > 0 {
				err = fmt.Errorf("%d are pending", w.Pending)
			}
			return err
		})
		got := r.events(name)
		var ids []string
		for i, e := range got {
			ids = append(ids, e.TaskID)
			if name == "ordered" && i > 0 && !eventBefore(t, got[i-1].ID, e.ID) {
				t.Errorf("event %s arrived before %s", got[i-1].ID, e.ID)
			}
		}
		slices.Sort(ids)
		if !slices.Equal(ids, slices.Sorted(slices.Values(want))) {
			t.Errorf("webhook %s told of %d tasks, %d have ended", name, len(ids), len(want))
		}
	}
	t.Logf("%d events for two webhooks took %d requests", 2*len(want), r.asked)
}

func eventBefore(t *testing.T, a, b string) bool {
	t.Helper()
	var i, n, j, k uint64
	if _, err := fmt.Sscanf(a+" "+b, "%d-%d %d-%d", &i, &n, &j, &k); err != nil {
		t.Fatal(err)
	}
	return i < j || i == j && n < k
}

// TestWebhookRefusesPrivateAddresses verifies that a node with an empty allow list
// only connects to the public internet, by address and by name.
func TestWebhookRefusesPrivateAddresses(t *testing.T) {
	t.Parallel()
	r, url := newHookReceiver(t, false)
	n := inprocess.Start(t, "--egress-allow", "none")
	cl := n.Client()
	_, err := cl.Webhooks.Put(t.Context(), "literal", wire.WebhookSettings{URL: url, Events: []string{"task."}})
	if !refusedAs(err, "invalid_field") {
		t.Errorf("a loopback address is taken: %v", err)
	}
	highest := uint32(1)
	named := strings.Replace(url, "127.0.0.1", "localhost", 1)
	if _, err := cl.Webhooks.Put(t.Context(), "named", wire.WebhookSettings{URL: named, Events: []string{"task."}, MaxAttempts: &highest}); err != nil {
		t.Fatal(err)
	}
	if _, err := cl.Webhooks.Test(t.Context(), "named"); err != nil {
		t.Fatal(err)
	}
	testnode.Poll(t, "the attempt to be told of", func() error {
		for d, err := range cl.Webhooks.Deliveries(t.Context(), "named") {
			if err != nil {
				return err
			}
			if d.State != "given_up" || !strings.Contains(d.Error, "not allowed") || d.Type != "webhook.test" {
				t.Errorf("%+v", d)
			}
			return nil
		}
		return errors.New("none yet")
	})
	if r.asked > 0 {
		t.Errorf("the receiver was asked %d times", r.asked)
	}
}

func refusedAs(err error, code string) bool {
	p, ok := errors.AsType[*windrow.APIError](err)
	return ok && p.Code == code
}

// TestWebhookOfLabels verifies that a label filter selects tasks, also those of
// runs, and runs with the labels. The metrics must count both.
func TestWebhookOfLabels(t *testing.T) {
	t.Parallel()
	r, url := newHookReceiver(t, false)
	n := inprocess.Start(t, "--secrets-key-file", hookKey(t), "--egress-allow", "127.0.0.1")
	cl := n.Client()
	testnode.Push(t, cl, guests.Noop)
	secret, customer := hookSecret, map[string]string{"customer": "7"}
	if _, err := cl.Webhooks.Put(t.Context(), "seven", wire.WebhookSettings{URL: url, Events: []string{"task.success", "run.success"}, Labels: customer, Secret: &secret}); err != nil {
		t.Fatal(err)
	}
	call := wire.Call{Task: guests.Noop + ".main"}
	labelled := call
	labelled.Labels = map[string]string{"customer": "7", "more": "x"}
	other := call
	other.Labels = map[string]string{"customer": "8"}
	ids, err := cl.Tasks.SubmitBatch(t.Context(), []wire.Call{call, other, labelled, other})
	if err != nil {
		t.Fatal(err)
	}
	group := wire.Canvas{Group: []wire.Canvas{{Call: &call}, {Call: &call}}}
	if _, err := cl.Runs.Submit(t.Context(), group); err != nil {
		t.Fatal(err)
	}
	group.Labels = customer
	run, err := cl.Runs.Submit(t.Context(), group)
	if err != nil {
		t.Fatal(err)
	}
	testnode.Poll(t, "the events and nothing pending", func() error {
		w, err := cl.Webhooks.Get(t.Context(), "seven")
		if err == nil && (w.Delivered != 4 || w.Pending > 0) {
			err = fmt.Errorf("%+v", w)
		}
		return err
	})
	tasks, runs := 0, 0
	for _, e := range r.events("seven") {
		switch {
		case e.Type == "run.success" && e.RunID == run.ID:
			runs++
		case e.Type == "task.success" && (e.TaskID == ids[2] || e.RunID == run.ID):
			tasks++
		default:
			t.Errorf("was told of %+v", e)
		}
	}
	if tasks != 3 || runs != 1 {
		t.Errorf("was told of %d tasks and %d runs", tasks, runs)
	}
	found := string(n.Do("GET", "/metrics", nil).Body)
	for _, line := range []string{`windrow_webhook_attempts_total{result="delivered"} 4`,
		"windrow_webhook_delivery_seconds_count 4", `windrow_webhook_pending{namespace="default",webhook="seven"} 0`} {
		if !strings.Contains(found, line) {
			t.Errorf("the metrics have no line %s", line)
		}
	}
}
