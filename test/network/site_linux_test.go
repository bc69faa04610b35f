package network

import (
	_ "embed"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/source"
	"github.com/windrow-dev/windrow/test/testservice"
)

//go:embed testdata/jobs.py
var jobs string

// The hosts after those of the three servers.
const (
	workerHost = 4 + iota
	spareHost
	serviceHost // with PostgreSQL and the receiver
)

// site is three servers and a worker with TLS and tokens, each behind a link of its own.
type site struct {
	*testnode.Cluster
	worker   *testnode.Node
	spare    *testnode.Node // a worker that has not joined
	links    map[*testnode.Node]*testnode.Link
	receiver *receiver
}

func newSite(t *testing.T) *site {
	t.Helper()
	network, authority := testnode.NewNetwork(t, serviceHost), testnode.NewAuthority(t)
	s := &site{links: map[*testnode.Node]*testnode.Link{}, receiver: &receiver{tasks: map[string]seen{}}}
	services := network.IP(serviceHost)
	machine := func(host int) *testnode.Node {
		link := network.Link(host) // first, so that it outlives the node
		n := network.Node(host, "--auth", "token", "--egress-allow", services+"/32")
		n.DefaultTimeouts = true
		authority.Secure(n, network.IP(host))
		s.links[n] = link
		return n
	}
	s.Cluster = testnode.Of(t, machine(1), machine(2), machine(3))
	s.Found("--role", "server", "--secrets-key-file", testnode.SecretsKey(t))
	testnode.ShareToken(t, s.Nodes)
	s.worker, s.spare = machine(workerHost), machine(spareHost)
	s.Join(s.worker)

	db := testservice.Postgres(t)
	go forward(network.Listen(serviceHost, 5432), net.JoinHostPort(db.Host, strconv.Itoa(db.Port)))
	web, port := &http.Server{Handler: s.receiver, ReadHeaderTimeout: time.Minute}, network.Listen(serviceHost, 80)
	go func() { _ = web.Serve(port) }()
	for name, connection := range map[string]map[string]any{
		"db":       {"type": "postgres", "host": services, "login": db.Login, "password": db.Password, "schema": db.Database},
		"receiver": {"type": "http", "base_url": "http://" + services},
	} {
		body, _ := json.Marshal(connection)
		if a := s.Leader().Do("PUT", "/v1/connections/"+name, strings.NewReader(string(body)), "Content-Type: application/json"); a.Status != 201 {
			t.Fatalf("%s", a.Body)
		}
	}
	if _, err := source.Push(t, s.Client(), "jobs", "jobs.py", map[string]string{"jobs.py": jobs}); err != nil {
		t.Fatal(err)
	}
	return s
}

// forward passes the connections of a listener to a server on this machine's loopback.
func forward(from net.Listener, to string) {
	pass := func(to, from net.Conn) {
		_, _ = io.Copy(to, from)
		_ = to.Close()
	}
	for {
		client, err := from.Accept()
		if err != nil {
			return
		}
		server, err := net.Dial("tcp", to)
		if err != nil {
			_ = client.Close()
			continue
		}
		go pass(server, client)
		go pass(client, server)
	}
}

// receiver counts the requests of tasks. It sees every start, whatever the cluster records.
type receiver struct {
	mu    sync.Mutex
	tasks map[string]seen
}

// seen is what the receiver knows of a task.
type seen struct {
	starts int
	steps  int  // since the last start
	enough bool // the task is to finish
}

func (r *receiver) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	event, id, _ := strings.Cut(req.URL.Path[1:], "/")
	r.update(id, func(s *seen) {
		switch {
		case event == "start":
			s.starts++
			s.steps = 0
		case !s.enough:
			s.steps++
			fmt.Fprint(w, "more")
		}
	})
}

func (r *receiver) update(id string, change func(*seen)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := r.tasks[id]
	change(&s)
	r.tasks[id] = s
}

func (r *receiver) of(id string) seen {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.tasks[id]
}
