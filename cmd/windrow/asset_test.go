package main

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/cmd/windrow/clitest"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func TestAssetCommands(t *testing.T) {
	x := wire.Asset{Name: "sales", Description: "a table", MadeBy: []string{"etl.load"}, Schedules: []string{"report"}, LastAt: clitest.Before(time.Hour), Events: 7,
		Newest: []wire.AssetEvent{{Number: 7, At: clitest.Before(time.Hour), Extra: json.RawMessage(`{"rows":3}`)}, {Number: 6, At: clitest.Before(2 * time.Hour), TaskID: clitest.IDA}}}
	clitest.Canned{"POST /v1/assets/sales/events": x, "GET /v1/assets": clitest.List(x), "GET /v1/assets/sales": x, "PUT /v1/assets/sales": x,
		"DELETE /v1/assets/sales": nil}.Serve(t)
	for name, args := range map[string][]string{
		"asset-emit":   {"asset", "emit", "sales", `{"rows": 3}`},
		"asset-wrong":  {"asset", "emit", "sales", `{rows}`},
		"asset-list":   {"asset", "list"},
		"asset-show":   {"asset", "show", "sales"},
		"asset-set":    {"asset", "set", "sales", "--description", "a table"},
		"asset-delete": {"asset", "delete", "sales"},
	} {
		t.Run(name, func(t *testing.T) { invoke(t, "", args...).Golden(t, name) })
	}
}
