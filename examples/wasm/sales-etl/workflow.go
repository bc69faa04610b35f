package main

import (
	"time"

	"github.com/windrow-dev/windrow/sdk/guest"
)

// Params contains the parameters of a run of the workflow sales.
type Params struct {
	Orders    string `json:"orders" windrow:"min=1,desc=the export of orders as CSV"`
	Customers string `json:"customers" windrow:"min=1,desc=the export of customers as CSV"`
}

// Release is a person's answer.
type Release struct {
	Yes bool `json:"yes" windrow:"desc=write the report as it is"`
}

// The workflow has two sources, a branch, a join, and a task for each table. If
// orders are lost, it asks a person before it creates the report.
//
//	read_orders ──▶ quality ──▶ repair ──▶ join ──▶ sum (by country, by item) ──▶ release ──▶ report
//	                      └───────────────▶ ▲
//	read_customers ─────────────────────────┘
var _ = guest.Workflow("sales", func(w *guest.WorkflowBuilder) {
	w.Description = "a shop's exports, cleaned, joined and summed up"
	p := guest.Params[Params](w)

	orders := readOrders.Step(w, guest.Fields[Export]{"csv": guest.Field[string](p, "orders")})
	customers := readCustomers.Step(w, guest.Fields[Export]{"csv": guest.Field[string](p, "customers")})

	quality := w.Branch("quality", `tasks.read_orders.result.broken.size() > 0 ? "repair" : "join"`)
	repaired := repair.Step(w, orders).After(quality)

	sales := join.Step(w, guest.Fields[JoinInput]{"orders": orders, "repaired": repaired, "customers": customers}).
		After(quality).Rule(guest.NoneFailedMinOneSuccess)
	tables := sum.Each(w, guest.Const([]string{"country", "item"}), guest.Fields[SumInput]{"sales": sales, "by": guest.Item[string]()})

	release := guest.Approve[Release](w, "release", "${tasks.join.result.lost.size()} orders are lost. Write the report without them?").
		After(tables).When("tasks.join.result.lost.size() > 0").Within(24 * time.Hour)
	report.Step(w, guest.Fields[ReportInput]{"sales": sales, "tables": tables}).
		After(release).Rule(guest.NoneFailed).When("tasks.join.result.lost.size() == 0 || tasks.release.result != null && tasks.release.result.yes")
})
