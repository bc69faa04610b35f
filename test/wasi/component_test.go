package wasi

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/internal/egress/egresstest"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/guests"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
)

func pushComponent(t *testing.T, c *windrow.Client, name string, options ...windrow.PushOption) *wire.Module {
	t.Helper()
	m, _, err := c.Modules.Push(t.Context(), name, bytes.NewReader(guests.Component(name)), options...)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// callCase is a call with its result, or with a part of "TYPE: MESSAGE DETAILS TRACE".
type callCase struct{ task, args, want string }

func checkCalls(t *testing.T, c *windrow.Client, cases ...callCase) {
	t.Helper()
	for _, k := range cases {
		checkCall(t, c, wire.Call{Task: k.task, Args: json.RawMessage("[" + k.args + "]"), Memory: new(wire.Size(8 << 20))}, k.want)
	}
}

func checkCall(t *testing.T, c *windrow.Client, call wire.Call, want string) {
	t.Helper()
	task, err := c.Tasks.SubmitWait(t.Context(), call)
	if err == nil && task.Error != nil && task.State != wire.StateSuccess {
		err = fmt.Errorf("%s: %s %s %s", task.Error.Type, task.Error.Message, task.Error.Details, task.Error.Trace)
	}
	switch {
	case err == nil && string(task.Result) != want:
		t.Errorf("%s%s: got %s, want %s", call.Task, call.Args, task.Result, want)
	case err != nil && (json.Valid([]byte(want)) || !strings.Contains(err.Error(), want)):
		t.Errorf("%s%s: got %v, want %s", call.Task, call.Args, err, want)
	}
}

func TestComponents(t *testing.T) {
	t.Parallel()
	internet := egresstest.New(t)
	internet.Name("impostor.example", internet.Serve("shop.example", http.HandlerFunc(serveShop)))
	n := inprocess.New(t)
	n.Parts.Internet = internet.Network()
	n.Start()
	c := n.Client()
	m := pushComponent(t, c, "probe")
	if len(m.Warnings) != 1 || !strings.Contains(m.Warnings[0], "cart is not a task") || len(m.Workflows) != 1 || m.Tasks[0].Defaults == nil {
		t.Errorf("%+v", m)
	}
	t.Run("functions", func(t *testing.T) { checkFunctions(t, c) })
	t.Run("hostile", func(t *testing.T) { checkHostile(t, c) })
	t.Run("durable", func(t *testing.T) { checkDurable(t, c) })
	t.Run("access", func(t *testing.T) { checkAccess(t, c) })
	t.Run("command", func(t *testing.T) {
		checkCall(t, c, wire.Call{Task: "probe.main", Input: []byte("12"), Argv: []string{"-v"}, Env: map[string]string{"WORD": "w"}}, `"12 /tmp/a/new -v w"`)
		checkCall(t, c, wire.Call{Task: "probe.main"}, "exited with code 1")
	})
}

func checkFunctions(t *testing.T, c *windrow.Client) {
	pushComponent(t, c, "handle-from-start")
	pushComponent(t, c, "start-order")
	for range 3 {
		checkCalls(t, c, []callCase{{"probe.count", "", "1"}, {"handle-from-start.get", "", "42"}, {"start-order.get", "", "42"}}...)
	}
	const price = "probe.order_book.price"
	checkCalls(t, c, []callCase{
		{price, `[{"count": 3, "unit_cents": 6148914691236517205}]`, "18446744073709551615"},
		{price, `[{"count": -1, "unit_cents": 1}]`, "args[0][0].count: is -1; the minimum is 0"},
		{price, `[], "x"`, `unknown_code: x {"value":{"unknown_code":"x"}}`},
		{price, `[], "` + strings.Repeat("x", 5000) + `"`, "see the log"},
		{price, `[], "\ud800"`, "surrogate"},
		{price, `[]`, "guest_skipped: "},
		{"probe.divide", "0, 0", "invalid_output: result: is NaN"},
		{"probe.flaky", "", "2"},
	}...)
}

func checkHostile(t *testing.T, c *windrow.Client) {
	pushComponent(t, c, "hostile")
	pushComponent(t, c, "overlapping-lists")
	checkCall(t, c, wire.Call{Task: "probe.misbehave", Input: []byte(`"spin"`), Timeout: new(wire.Duration(100 * time.Millisecond))}, "timeout: ")
	checkCalls(t, c, []callCase{
		{"probe.misbehave", `"panic"`, "probe::give_up"},
		{"probe.misbehave", `"exit"`, "exited instead of returning"},
		{"probe.misbehave", `"listen"`, "cannot bind or listen"},
		{"probe.misbehave", `"udp"`, "cannot use UDP"},
		{"probe.misbehave", `"handles"`, "out_of_memory"},
		{"probe.misbehave", `"buffers"`, "out_of_memory"},
		{"overlapping-lists.get", "", "out_of_memory"},
		{"hostile.string_at", "1", "unaligned"},
		{"hostile.string_at", "8", "not valid UTF-8"},
		{"hostile.string_at", "16", "out of bounds"},
		{"hostile.string_at", "65532", "out of bounds"},
		{"hostile.char", "55296", "not a valid char"},
		{"hostile.case", "2", "case 2 does not exist"},
		{"hostile.drop", "1", "not a handle"},
		{"hostile.reenter", `"a"`, "cannot call the host"},
		{"hostile.throw", "", "uncaught exception"},
		{"hostile.unaligned", "", "trap"},
		{"hostile.string_at", "0", `""`},
		{"probe.count", "", "1"},
	}...)
}

func checkDurable(t *testing.T, c *windrow.Client) {
	ids, err := c.Tasks.SubmitBatch(t.Context(), []wire.Call{{Task: "probe.saga"}, {Task: "probe.saga"}})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.Tasks.Signal(t.Context(), ids[0], "go", 7); err != nil {
		t.Fatal(err)
	}
	if task, err := c.Tasks.Wait(t.Context(), ids[0]); err != nil || string(task.Result) != `["true","Err(TaskError::TimedOut)","7"]` {
		t.Errorf("%s, %v", windrow.JSON(task), err)
	}
	if _, err := c.Tasks.Revoke(t.Context(), ids[1], false); err != nil {
		t.Fatal(err)
	}
	if task, err := c.Tasks.Wait(t.Context(), ids[1]); err != nil || task.State != wire.StateRevoked {
		t.Errorf("%s, %v", windrow.JSON(task), err)
	}
}

func serveShop(w http.ResponseWriter, r *http.Request) {
	switch size, _ := io.Copy(io.Discard, r.Body); r.URL.Path {
	case "/stall":
		w.(http.Flusher).Flush()
		fallthrough
	case "/silent":
		<-r.Context().Done()
	case "/trailer":
		w.(http.Flusher).Flush()
		w.Header().Set(http.TrailerPrefix+"Sum", "1")
	default:
		fmt.Fprintf(w, "%s:%d:%v", r.Method, size, r.Header.Get("Authorization") == "Bearer the-real-token")
	}
}

func checkAccess(t *testing.T, c *windrow.Client) {
	_, err1 := c.Connections.Put(t.Context(), "api", wire.ConnectionSettings{BaseURL: "http://shop.example", Token: new("the-real-token")})
	_, err2 := c.Secrets.Put(t.Context(), "key", wire.SecretSettings{Value: "0123456789abcdef", Modules: []string{"probe"}})
	_, err3 := c.Namespaces.Update(t.Context(), "default", wire.NamespaceSettings{Network: []string{"public"}})
	if err := errors.Join(err1, err2, err3); err != nil {
		t.Fatal(err)
	}
	const rawGet = `, "GET / HTTP/1.1\r\nHost: api\r\n\r\n"`
	checkCalls(t, c, []callCase{
		{"probe.fetch", `false, "api", "/", 0`, "no_connection"},
		{"probe.talk", `"shop.example:80"` + rawGet, "no_connection"},
		{"probe.secret_length", `"key"`, "windrow push --secret NAME"},
	}...)

	withConnection := pushComponent(t, c, "probe", windrow.AllowConnections("api"), windrow.AllowSecrets("key"))
	pushComponent(t, c, "probe", windrow.AllowNetwork("shop.example", "impostor.example"))
	checkCalls(t, c, []callCase{
		{"probe.fetch", `true, "shop.example", "/", 4096`, `"200 POST:16777216:false 0"`}, // twice its memory
		{"probe.fetch", `false, "shop.example", "/trailer", 0`, `"200  1"`},
		{"probe.fetch", `true, "shop.example", "/silent", 0, 50`, "ConnectionReadTimeout"},
		{"probe.fetch", `false, "shop.example", "/stall", 0, 200`, "ConnectionReadTimeout"},
		{"probe.fetch", `true, "impostor.example", "/", 1`, "TlsCertificateError"},
		{"probe.talk", `"shop.example:80"` + rawGet, `"HTTP/1.1 200 OK"`},
	}...)

	if _, _, err := c.Modules.RollBack(t.Context(), "probe", withConnection.Version); err != nil {
		t.Fatal(err)
	}
	checkCalls(t, c, []callCase{
		{"probe.fetch", `false, "api", "/", 0`, `"200 GET:0:true 0"`},
		{"probe.talk", `"api:80"` + rawGet, `"HTTP/1.1 200 OK"`},
		{"probe.secret_length", `"key"`, "16"},
	}...)

	declaring := bytes.Replace(guests.Component("probe"), []byte(`"defaults": {"priority": 7}`), []byte(`"capabilities":["secret:k"]`), 1)
	for want, b := range map[string][]byte{"only for components": guests.Wasm(guests.Noop), "only one place": declaring} {
		if _, _, err := c.Modules.Push(t.Context(), "probe", bytes.NewReader(b), windrow.AllowSecrets("key")); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
