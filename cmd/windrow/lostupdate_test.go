package main

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync"
	"testing"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
)

func TestRoutes_concurrentChangesAllCount(t *testing.T) {
	use(t, &scripted)
	const writers = 10
	for _, step := range []struct {
		command string
		left    int
	}{{"queue route set job%d.* --queue heavy", writers}, {"queue route delete job%d.*", 0}} {
		var all sync.WaitGroup
		for i := range writers {
			all.Go(func() {
				if o := invoke(t, "", strings.Fields(fmt.Sprintf(step.command, i))...); o.Code != cli.ExitOK {
					t.Errorf("writer %d: %s", i, o.Stderr)
				}
			})
		}
		all.Wait()
		if list := invoke(t, "", "queue", "route", "list").Want(t, cli.ExitOK).Stdout; strings.Count(list, "heavy") != step.left {
			t.Fatalf("want %d routes after %s:\n%s", step.left, step.command, list)
		}
	}
}

// A proxy lets a rival write between a command's read and its write.
func TestUpdates_keepTheChangeOfARival(t *testing.T) {
	for _, c := range []struct{ command, stdin, rival, show string }{
		{"connection set x https://example.com", "", "connection set x https://example.com --module rival", "connection show x"},
		{"connection import - --existing skip", `{"x":"https://example.com"}`, "connection set x https://example.com/rival", "connection show x"},
		{"variable import - --existing skip", `{"x":1}`, "variable set x rival", "variable show x"},
	} {
		t.Run(c.command, func(t *testing.T) {
			n, _ := use(t, &scripted)
			target, err := url.Parse(n.URL())
			if err != nil {
				t.Fatal(err)
			}
			interfere := sync.OnceFunc(func() { invoke(t, "", strings.Fields(c.rival)...) })
			proxy := httptest.NewServer(&httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
				if r.In.Method == http.MethodPut {
					interfere()
				}
				r.SetURL(target)
			}})
			defer proxy.Close()

			invoke(t, c.stdin, append(strings.Fields(c.command), "--server", proxy.URL)...).Want(t, cli.ExitOK)
			if shown := invoke(t, "", strings.Fields(c.show)...).Stdout; !strings.Contains(shown, "rival") {
				t.Errorf("the rival's change is lost:\n%s", shown)
			}
		})
	}
}
