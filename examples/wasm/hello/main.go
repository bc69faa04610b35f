// Command hello is the smallest module with tasks and a workflow. The README and the guides use it.
package main

import (
	"strings"

	"github.com/windrow-dev/windrow/sdk/guest"
)

// Person is the input of the task greet, and the parameters of the workflow.
type Person struct {
	Name string `json:"name" windrow:"arg=0,min=1"`
}

var greet = guest.Handle("greet", func(_ *guest.Context, p Person) (string, error) {
	return "Hello, " + p.Name + "!", nil
})

var shout = guest.Handle("shout", func(_ *guest.Context, text string) (string, error) {
	return strings.ToUpper(text), nil
})

var _ = guest.Workflow("welcome", func(w *guest.WorkflowBuilder) {
	greeting := greet.Step(w, guest.Params[Person](w))
	shout.Step(w, greeting)
})

func main() { guest.Main() }
