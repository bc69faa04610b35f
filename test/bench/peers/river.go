package main

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/riverqueue/river"
	"github.com/riverqueue/river/riverdriver/riverpgxv5"
	"github.com/riverqueue/river/rivermigrate"
)

type greetArgs struct {
	Name   string `json:"name"`
	Caller int64  `json:"caller"`
}

func (greetArgs) Kind() string { return "greet" }

// greeter hands each result directly to its caller. That favors River: it stores the ends of jobs
// in batches, some time later, whereas the other systems answer only after they have stored the result.
type greeter struct {
	river.WorkerDefaults[greetArgs]
	lastCaller atomic.Int64
	callers    sync.Map // a chan string for each
}

func (g *greeter) Work(_ context.Context, job *river.Job[greetArgs]) error {
	if caller, ok := g.callers.LoadAndDelete(job.Args.Caller); ok {
		caller.(chan string) <- "Hello, " + job.Args.Name + "!"
	}
	return nil
}

func (g *greeter) call(ctx context.Context, client *river.Client[pgx.Tx]) error {
	caller, result := g.lastCaller.Add(1), make(chan string, 1)
	g.callers.Store(caller, result)
	if _, err := client.Insert(ctx, greetArgs{"Ada", caller}, nil); err != nil {
		return err
	}
	select {
	case got := <-result:
		return expect(got, "Hello, Ada!")
	case <-ctx.Done():
		return ctx.Err()
	}
}

func startRiver(ctx context.Context, pool *pgxpool.Pool, g *greeter) (*river.Client[pgx.Tx], error) {
	migrator, err := rivermigrate.New(riverpgxv5.New(pool), nil)
	if err != nil {
		return nil, err
	}
	if _, err := migrator.Migrate(ctx, rivermigrate.DirectionUp, nil); err != nil {
		return nil, err
	}
	workers := river.NewWorkers()
	river.AddWorker(workers, g)
	client, err := river.NewClient(riverpgxv5.New(pool), &river.Config{
		// River's docs say that the cooldown limits the throughput. Its default is 100 ms.
		FetchCooldown:     river.FetchCooldownMin,
		FetchPollInterval: 5 * time.Millisecond,
		Queues:            map[string]river.QueueConfig{river.QueueDefault: {MaxWorkers: 2000}},
		Workers:           workers,
	})
	if err != nil {
		return nil, err
	}
	return client, client.Start(ctx)
}

func measureRiver(ctx context.Context, t *trial) error {
	if err := t.startPostgres(ctx); err != nil {
		return err
	}
	pool, err := pgxpool.New(ctx, postgresURL+"?pool_max_conns=72") // for all clients, and River itself
	if err != nil {
		return err
	}
	defer pool.Close()
	var g greeter
	client, err := startRiver(ctx, pool, &g)
	if err != nil {
		return err
	}
	defer func() { _ = client.Stop(ctx) }() // the figures are complete

	err = t.measure(ctx,
		entry{runTask, "River, native Go", func(ctx context.Context) error { return g.call(ctx, client) }},
		entry{enqueue, "River", func(ctx context.Context) error {
			_, err := client.Insert(ctx, greetArgs{Name: "Ada"}, &river.InsertOpts{Queue: "parked"})
			return err
		}},
	)
	if err != nil {
		return err
	}
	// In production, autovacuum would have done this.
	if _, err := pool.Exec(ctx, "VACUUM ANALYZE"); err != nil {
		return err
	}
	return measureRiverBatches(ctx, t, client)
}

func measureRiverBatches(ctx context.Context, t *trial, client *river.Client[pgx.Tx]) error {
	completed, cancel := client.SubscribeConfig(&river.SubscribeConfig{
		ChanSize: batches * batchSize,
		Kinds:    []river.EventKind{river.EventKindJobCompleted},
	})
	defer cancel()
	submit := func() error {
		_, err := client.InsertManyFast(ctx, slices.Repeat([]river.InsertManyParams{{Args: greetArgs{Name: "Ada"}}}, batchSize))
		return err
	}
	return t.measureBatches("River, native Go", submit, func() error {
		for range batches * batchSize {
			select {
			case <-completed:
			case <-ctx.Done():
				return ctx.Err()
			}
		}
		return nil
	})
}
