package codecmd

import "testing"

func TestProjectReport_text(t *testing.T) {
	r := projectReport{
		Parts:       []projectPart{{Kind: "task", Name: "shop.add"}},
		Warnings:    []string{"shop.py:9: seen loses this value"},
		Hosts:       []string{"api.example.com"},
		inventory:   &inventory{},
		Connections: []string{"warehouse"},
		Services: []projectService{
			{Type: "postgres", Host: "db.internal", Port: "5433", Login: "app", Database: "shop", Place: "shop.py:4"},
			{Type: "redis", Host: "127.0.0.1", Database: "2", Place: "shop.py:5"},
			{Variable: "REPORTS", Place: "shop.py:6"},
			{Type: "http", Host: "localhost", Port: "8000", Scheme: "http", Place: "shop.py:7"},
		},
	}
	want := `A push would upload these:
  task shop.add

These lines behave differently:
  shop.py:9: seen loses this value

Create these connections, unless they exist:
  windrow connection set db postgresql://app@db.internal:5433/shop --ask-password
    for shop.py:4
  windrow connection set redis redis://127.0.0.1/2
    for shop.py:5
  windrow connection set reports URL
    for shop.py:6, with the host in REPORTS: set that variable in pyproject.toml, under [tool.windrow.env]
  windrow connection set localhost http://localhost:8000
    for shop.py:7
  windrow connection set warehouse URL

If the tasks call these hosts, list them as network in [tool.windrow], and allow them in the namespace:
  api.example.com

Upload the project:
  windrow push shop:app
`
	if got := r.text("shop:app"); got != want {
		t.Errorf("got:\n%s", got)
	}
}
