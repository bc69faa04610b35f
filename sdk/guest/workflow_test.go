package guest_test

import (
	"bytes"
	"encoding/json"
	"flag"
	"os"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/sdk/guest"
	"github.com/windrow-dev/windrow/sdk/guest/guesttest"
	"github.com/windrow-dev/windrow/sdk/wire"
)

type saleParams struct {
	Region string `json:"region" windrow:"default=eu,enum=eu|us"`
	Limit  int    `json:"limit" windrow:"default=100"`
}

type sale struct {
	Item  string  `json:"item"`
	Price float64 `json:"price"`
}

type priced struct {
	Sale sale    `json:"sale"`
	Rate float64 `json:"rate" windrow:"gt=0"`
}

type verdict struct {
	Release bool `json:"release"`
}

var (
	readSales  = guest.Handle("read-sales", func(*guest.Context, saleParams) ([]sale, error) { return nil, nil })
	cleanSales = guest.Handle("clean-sales", func(_ *guest.Context, in []sale) ([]sale, error) { return in, nil })
	price      = guest.Handle("price", func(_ *guest.Context, in priced) (float64, error) { return in.Sale.Price * in.Rate, nil })
	sums       = guest.Handle("sums", func(_ *guest.Context, in []float64) (*priced, error) { return &priced{}, nil })
	publish    = guest.Handle("publish", func(*guest.Context, priced) (guest.None, error) { return guest.None{}, nil })
	fresh      = guest.Handle("fresh", func(*guest.Context, struct{}) (bool, error) { return true, nil })
	mail       = guest.External[string, bool]("mail.send")
	_          = add.Schedule("adds", guest.Every(time.Minute), sum{X: 1, Y: 2})
)

var lessons = guest.Workflow("lessons", func(w *guest.WorkflowBuilder) {
	w.Schedule = guest.Changed("sales", "stock")
	cleanSales.Step(w, guest.Const([]sale{{Item: "costs ${5}"}}))
})

// This workflow contains every kind of step and every option once.
var _ = guest.Workflow("sales", func(w *guest.WorkflowBuilder) {
	w.Description, w.Tags, w.MaxActiveRuns = "prices what was sold", []string{"shop"}, 1
	w.Schedule = guest.Cron("0 3 * * *", "Europe/Berlin")
	w.Timeout = new(wire.Duration(time.Hour))
	w.Defaults(guest.Policy{Max: 2})
	p := guest.Params[saleParams](w)

	ready := fresh.Poll(w, nil).Every(time.Minute).Within(time.Hour).OrSkip()
	db := guest.External[any, string]("db.open").Step(w, nil).Setup()
	rows := readSales.Step(w, p).After(ready, db).With(guest.Timeout(time.Minute), guest.Queue("io")).With(guest.Label("step", "first"))
	good := cleanSales.Step(w, rows).Outlets("sales")
	var prices guest.Step[[]float64]
	pricing := w.Group("pricing", func() {
		prices = price.Each(w, good, guest.Fields[priced]{"sale": guest.Item[sale](), "rate": 1.5}).MaxParallel(8)
	}, guest.Pool("cpu", 1))
	total := sums.Step(w, guest.Or(prices, []float64{}))
	size := w.Branch("size", total.Ref()+`.rate > 10.0 ? "release" : "small"`)
	ok := guest.Approve[verdict](w, "release", "Release ${tasks.sums.result.rate}?").After(size).Within(24 * time.Hour).OrElse(verdict{false})
	w.ShortCircuit("small", "params.limit > 0").After(size)
	publish.Step(w, guest.As[priced](total)).After(pricing).When(ok.Ref() + ".release").Rule(guest.NoneFailedMinOneSuccess)
	mail.Step(w, guest.Text("Sold ${tasks.sums.result.rate} in ${params.region}")).Named("tell")
	mail.Step(w, guest.Field[string](rows, 0, "item"))
	lessons.Step(w, guest.Fields[map[string]any]{"from": guest.Field[string](p, "region")})
	lessons.Each(w, good, nil).Named("each-lesson")
	fresh.Loop(w, nil, "result", 5).Every(time.Second).Named("again")
	fresh.Branch(w, nil).Named("choose")
	fresh.ShortCircuit(w, nil).Named("go-on")
	price.Each(w, guest.Zip(map[string]any{"sale": good, "rate": []float64{1, 2}}), nil).Named("zipped")
	w.LatestOnly("latest")
	w.Wait("pause", time.Minute)
	w.WaitUntil("morning", "${run.data_interval_end}")
	w.Sensor("stock", wire.Sensor{Asset: "stock"}).Within(time.Hour)
	guest.Signal[string](w, "paid", "payment").OrElse("cash").Within(time.Hour)
	guest.External[any, any]("db.close").Step(w, nil).TeardownOf(db).Edit(func(n *wire.WorkflowNode) { n.DependsOnPast = new(true) })
	w.OnFailure = []wire.Call{{Task: ".publish"}}
})

var update = flag.Bool("update", false, "write testdata/sales.json anew")

// TestWorkflow compares the definition with testdata/sales.json.
func TestWorkflow(t *testing.T) {
	m := guesttest.Manifest(t)
	text, err := json.Marshal(map[string]any{"workflows": m.Workflows, "schedules": m.Schedules})
	if err != nil {
		t.Fatal(err)
	}
	var got bytes.Buffer
	if err := json.Indent(&got, text, "", "  "); err != nil {
		t.Fatal(err)
	}
	got.WriteByte('\n')
	const file = "testdata/sales.json"
	if *update {
		if err := os.WriteFile(file, got.Bytes(), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if got.String() != string(want) {
		t.Errorf("the definitions are not those of %s; if that is right, run with -update:\n%s", file, &got)
	}
	if m.Workflow("sales") == nil || m.Workflow("none") != nil {
		t.Error("workflows are not found by their names")
	}
}
