package python

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/windrow-dev/windrow/cmd/windrow/project"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode"
)

func TestAirflowProviders_startContainersOrFail(t *testing.T) {
	if _, isWanted := os.LookupEnv("AIRFLOW_CASES"); !isWanted {
		t.Skip("run make airflow-differences")
	}
	api := startPodAPI(t)
	c := testnode.Start(t, "--secrets-key-file", testnode.SecretsKey(t), "--egress-allow", "127.0.0.1").Client()
	putConnections(t, c, map[string]string{"cluster": fmt.Sprintf(`{"base_url": %q}`, api.URL)})
	if _, err := c.Secrets.Put(t.Context(), "kubernetes", wire.SecretSettings{Value: api.connection(), Modules: []string{"containers"}}); err != nil {
		t.Fatal(err)
	}
	archive := withPackages(t, "testdata/containers", project.Options{CacheDir: packageCache(t, "containers")})
	if _, _, err := c.Modules.Push(t.Context(), "containers", bytes.NewReader(archive.Bytes)); err != nil {
		t.Fatal(err)
	}
	run := runDAG(t, c, "containers")
	if task := run.Tasks["Succeeded"]; task.State != "success" {
		t.Errorf("got %s, %+v", task.State, task.Error)
	}
	for name, want := range map[string]string{"Failed": "returned a failure", "docker": "Unix sockets"} { // order: only that of messages
		if task := run.Tasks[name]; task.State != "failure" || !strings.Contains(task.Error.Message, want) {
			t.Errorf("%s: got %s, %+v, want a failure with %q", name, task.State, task.Error, want)
		}
	}
	if got, want := api.sortedChanges(), []string{"create Failed", "create Succeeded", "delete Failed", "delete Succeeded"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// podAPI stands in for Kubernetes. A pod ends at once, in the phase that its first argument names.
type podAPI struct {
	*httptest.Server
	mu      sync.Mutex
	pods    map[string]*pod
	changes []string
}

type pod struct {
	Metadata map[string]any `json:"metadata"`
	Spec     struct {
		Containers []struct {
			Name string   `json:"name"`
			Args []string `json:"args"`
		} `json:"containers"`
	} `json:"spec"`
	Status json.RawMessage `json:"status"`
}

func (p *pod) phase() string { return p.Spec.Containers[0].Args[0] }

func startPodAPI(t *testing.T) *podAPI {
	api, routes := &podAPI{pods: map[string]*pod{}}, http.NewServeMux()
	handle := func(pattern string, respond func(*http.Request) any) {
		routes.HandleFunc(strings.Replace(pattern, "/", "/api/v1/namespaces/default/", 1), func(w http.ResponseWriter, r *http.Request) {
			api.mu.Lock()
			defer api.mu.Unlock()
			w.Header().Set("Content-Type", "application/json")
			_, _ = w.Write(windrow.JSON(respond(r))) // the task would fail
		})
	}
	handle("POST /pods", api.create)
	handle("GET /pods", api.list)
	handle("GET /events", func(*http.Request) any { return json.RawMessage(`{"metadata": {}, "items": []}`) })
	handle("GET /pods/{name}/log", func(*http.Request) any { return "done" })
	handle("/pods/{name}", func(r *http.Request) any {
		p := api.pods[r.PathValue("name")]
		if r.Method == http.MethodDelete {
			api.changes = append(api.changes, "delete "+p.phase())
		}
		return p
	})
	api.Server = httptest.NewServer(routes)
	t.Cleanup(api.Close)
	return api
}

func (api *podAPI) create(r *http.Request) any {
	p := &pod{}
	if err := json.NewDecoder(r.Body).Decode(p); err != nil {
		return err.Error()
	}
	exitCode := map[string]int{"Failed": 1}[p.phase()]
	p.Status = fmt.Appendf(nil, `{"phase": %q, "containerStatuses": [{"name": "base", "image": "dbt:1", "imageID": "1", "ready": false,
		"restartCount": 0, "state": {"terminated": {"exitCode": %d, "finishedAt": "2026-01-01T00:00:00Z"}}}]}`, p.phase(), exitCode)
	api.pods[fmt.Sprint(p.Metadata["name"])] = p
	api.changes = append(api.changes, "create "+p.phase())
	return p
}

func (api *podAPI) list(r *http.Request) any {
	items := []*pod{}
	for _, p := range api.pods { // order: at most one matches
		if strings.Contains(r.FormValue("labelSelector"), "task_id="+p.phase()) {
			items = append(items, p)
		}
	}
	return map[string]any{"items": items}
}

func (api *podAPI) sortedChanges() []string {
	api.mu.Lock()
	defer api.mu.Unlock()
	return slices.Sorted(slices.Values(api.changes))
}

// connection returns a connection to the API, in Airflow's format.
func (api *podAPI) connection() string {
	config := fmt.Sprintf("{current-context: a, contexts: [{name: a, context: {cluster: a}}], users: [], clusters: [{name: a, cluster: {server: %q}}]}", api.URL)
	return fmt.Sprintf(`{"conn_type": "kubernetes", "extra": {"kube_config": %q}}`, config)
}
