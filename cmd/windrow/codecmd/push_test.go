package codecmd

import (
	"os"
	"testing"

	"github.com/windrow-dev/windrow/cmd/windrow/clitest"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func TestPush_saysWhichSchedulesArePaused(t *testing.T) {
	clitest.Canned{
		"GET /v1/schedules/on":     wire.Schedule{Name: "on", NextFires: []wire.Time{clitest.Before(0)}},
		"GET /v1/schedules/paused": wire.Schedule{Name: "paused", Paused: true},
	}.Serve(t)
	c, err := windrow.New(windrow.Config{Servers: []string{os.Getenv("WINDROW_SERVER")}})
	if err != nil {
		t.Fatal(err)
	}
	g := &Group{}
	got := g.withNextRun(t.Context(), c, []wire.ModuleWorkflow{{Name: "on"}, {Name: "paused"}, {Name: "none"}})
	want := "on  runs next at " + clitest.Noon.UTC().Format("2006-01-02 15:04:05 UTC") + "\npaused  is paused: windrow schedule resume paused\nnone"
	if got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
