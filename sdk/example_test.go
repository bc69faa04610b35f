package windrow_test

import (
	"context"
	"fmt"
	"time"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/canvas"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func ExampleRun() {
	client, err := windrow.New(windrow.Config{Servers: []string{"http://127.0.0.1:8080"}})
	if err != nil {
		fmt.Println(err)
		return
	}
	defer client.Close()

	total, err := windrow.Run[int](context.Background(), client, wire.Call{
		Task:    "sums.main",
		Input:   windrow.JSON([]int{1, 2, 3}),
		Timeout: windrow.After(10 * time.Second),
		Retry:   &wire.Retry{Max: 3},
	})
	fmt.Println(total, err) // 6 <nil>

	_, err = windrow.Run[int](context.Background(), client, wire.Call{Task: "sums.main", Input: windrow.JSON("text")})
	fmt.Println(windrow.FailedWith(err, "input")) // true
}

func ExampleTaskService_List() {
	client, err := windrow.New(windrow.Config{Servers: []string{"http://127.0.0.1:8080"}})
	if err != nil {
		fmt.Println(err)
		return
	}
	defer client.Close()

	call := wire.Call{Task: "sums.main", Input: windrow.JSON([]int{1}), Countdown: windrow.After(time.Hour)}
	if _, err := client.Tasks.SubmitBatch(context.Background(), []wire.Call{call, call}); err != nil {
		fmt.Println(err)
		return
	}
	for task, err := range client.Tasks.List(context.Background(), windrow.TaskFilter{Task: "sums."}) {
		if err != nil {
			fmt.Println(err)
			return
		}
		fmt.Println(task.Task, task.State) // sums.main pending
	}
}

func ExampleRunService_SubmitWait() {
	client, err := windrow.New(windrow.Config{Servers: []string{"http://127.0.0.1:8080"}})
	if err != nil {
		fmt.Println(err)
		return
	}
	defer client.Close()

	part := func(numbers ...int) wire.Canvas {
		return canvas.Sig(wire.Call{Task: "sums.main", Input: windrow.JSON(numbers)})
	}
	run, err := client.Runs.SubmitWait(context.Background(), canvas.Chain(
		canvas.Group(part(1, 2), part(3, 4), part(5)),
		canvas.S("sums.main"), // receives [3, 7, 5]
	))
	if err != nil {
		fmt.Println(err)
		return
	}
	total, err := windrow.RunResult[int](run)
	fmt.Println(total, err, run.Tasks["chain-0-group-1"].State) // 15 <nil> success
}
