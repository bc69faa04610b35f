package suite

import (
	"errors"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
)

var shared = inprocess.Shared{New: func(t testing.TB) *inprocess.Node { return inprocess.New(t) }}

func TestMain(m *testing.M) { inprocess.Main(m, &shared) }

func newClient(t *testing.T, config windrow.Config) *windrow.Client {
	t.Helper()
	c := must[*windrow.Client](t)(windrow.New(config))
	t.Cleanup(c.Close)
	return c
}

func TestGoClient(t *testing.T) {
	t.Parallel()
	n, namespace := shared.Get(t)
	exercise(t, newClient(t, windrow.Config{Servers: []string{n.URL()}, Namespace: namespace}))
}

// TestServer runs against the nodes in the variable WINDROW_SERVER.
func TestServer(t *testing.T) {
	servers := os.Getenv("WINDROW_SERVER")
	if servers == "" {
		t.Skip("run WINDROW_SERVER=URL go test ./test/suite, for a cluster of your own")
	}
	exercise(t, newClient(t, windrow.Config{Servers: strings.Split(servers, ","), Token: os.Getenv("WINDROW_TOKEN"),
		CAFile: os.Getenv("WINDROW_TLS_CA"), Namespace: os.Getenv("WINDROW_NAMESPACE")}))
}

// batchKeys records the idempotency keys of batches.
type batchKeys []string

func (k *batchKeys) RoundTrip(r *http.Request) (*http.Response, error) {
	if strings.HasSuffix(r.URL.Path, "/batch") {
		*k = append(*k, r.Header.Get(wire.HeaderIdempotencyKey))
	}
	return http.DefaultTransport.RoundTrip(r)
}

func TestSubmitBatch_splitsLargeBatches(t *testing.T) {
	t.Parallel()
	n, namespace := shared.Get(t)
	var keys batchKeys
	c := newClient(t, windrow.Config{Servers: []string{n.URL()}, Namespace: namespace, Transport: &keys})
	(&suite{T: t, c: c}).push()
	must[*wire.Queue](t)(c.Queues.Pause(t.Context(), "q"))
	calls := slices.Repeat([]wire.Call{{Task: "suite-echo.main", Queue: "q"}}, wire.MaxBatch+2)
	ids, err := c.Tasks.SubmitBatch(t.Context(), calls, windrow.IdempotencyKey("k"))
	if err != nil || len(ids) != len(calls) || !slices.Equal(slices.Compact(keys), []string{"k", "k-1"}) {
		t.Fatalf("%d ids, keys %v, %v", len(ids), keys, err)
	}
	calls[wire.MaxBatch+1].Task = "nothing"
	ids, err = c.Tasks.SubmitBatch(t.Context(), calls)
	if partly, ok := errors.AsType[*windrow.BatchError](err); !ok || partly.Accepted != wire.MaxBatch || len(ids) != wire.MaxBatch {
		t.Fatalf("%d ids, %v", len(ids), err)
	}
	if refused, ok := errors.AsType[*windrow.APIError](err); !ok || refused.Line != wire.MaxBatch+2 {
		t.Errorf("the refusal names another call: %+v", refused)
	}
}
