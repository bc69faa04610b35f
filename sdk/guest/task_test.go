package guest

import "testing"

// careless panics for empty values.
type careless struct{ Items []string }

func (c careless) MarshalJSON() ([]byte, error) { return []byte(c.Items[0]), nil }

func TestPrepare(t *testing.T) {
	before := tasks
	defer func() { tasks = before }()
	called := false
	task := Handle("careless", func(*Context, careless) (careless, error) { called = true; return careless{}, nil })
	Prepare()
	if called {
		t.Error("the task was called")
	}
	if _, err := task.Params(); err != nil {
		t.Error(err)
	}
}
