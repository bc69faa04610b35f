package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
)

const airflowDAG = "http://127.0.0.1:8080/api/v2/dags/steps"

// startAirflow starts the API server and a scheduler with the LocalExecutor. The DAG is parsed once, so that no DAG processor takes CPU time.
func (t *trial) startAirflow(ctx context.Context) error {
	dags, err := filepath.Abs("apps/dags")
	if err != nil {
		return err
	}
	env := []string{
		"PATH=" + installed("airflow/bin") + ":" + os.Getenv("PATH"),
		"AIRFLOW_HOME=" + t.dir,
		"AIRFLOW__DATABASE__SQL_ALCHEMY_CONN=" + postgresURL,
		"AIRFLOW__DATABASE__SQL_ALCHEMY_POOL_SIZE=" + strconv.Itoa(2*manyClients), // with the default, requests time out
		"AIRFLOW__CORE__DAGS_FOLDER=" + dags,
		"AIRFLOW__CORE__LOAD_EXAMPLES=False",
		"AIRFLOW__CORE__DAGS_ARE_PAUSED_AT_CREATION=False",
		"AIRFLOW__CORE__SIMPLE_AUTH_MANAGER_ALL_ADMINS=True",
		"AIRFLOW__LOGGING__LOGGING_LEVEL=WARNING",
		// See "Fine-tuning your Scheduler performance" in Airflow's docs.
		"AIRFLOW__CORE__PARALLELISM=" + strconv.Itoa(4*runtime.NumCPU()),
		"AIRFLOW__CORE__MAX_ACTIVE_RUNS_PER_DAG=" + strconv.Itoa(manyClients),
		"AIRFLOW__SCHEDULER__SCHEDULER_IDLE_SLEEP_TIME=0.1",
	}
	airflow := func(args ...string) *exec.Cmd { return command(env, installed("airflow/bin/airflow"), args...) }
	if err := run(airflow("db", "migrate")); err != nil {
		return err
	}
	if err := run(airflow("dags", "reserialize")); err != nil {
		return err
	}
	if err := t.start(airflow("api-server"), airflow("scheduler")); err != nil {
		return err
	}
	return await(ctx, func() error { return get(ctx, airflowDAG, nil) })
}

func measureAirflow(ctx context.Context, t *trial) error {
	if err := t.startPostgres(ctx); err != nil {
		return err
	}
	if err := t.startAirflow(ctx); err != nil {
		return err
	}
	db, err := pgxpool.New(ctx, postgresURL)
	if err != nil {
		return err
	}
	defer db.Close()
	// The warm-up has few clients, because one run for each of many takes minutes.
	e := entry{workflow, "Airflow", func(ctx context.Context) error { return runDAG(ctx, db) }}
	if _, err := e.rate(ctx, 4, *timeFlag); err != nil {
		return err
	}
	if err := t.measureWith(ctx, e, 1); err != nil {
		return err
	}
	return t.measureWith(ctx, e, manyClients)
}

// runDAG starts a run, and waits for its end. It asks the database, which costs Airflow far less than asking its API.
func runDAG(ctx context.Context, db *pgxpool.Pool) error {
	id := rand.Text()
	if err := post(ctx, airflowDAG+"/dagRuns", fmt.Sprintf(`{"dag_run_id": %q, "logical_date": null}`, id), nil); err != nil {
		return err
	}
	const query = `SELECT (SELECT max(value::int) FROM xcom WHERE dag_run_id = dag_run.id)
		FROM dag_run WHERE run_id = $1 AND state IN ('success', 'failed')`
	for tick := time.Tick(250 * time.Millisecond); ; <-tick {
		var got int
		switch err := db.QueryRow(ctx, query, id).Scan(&got); {
		case err == nil:
			return expect(got, steps)
		case !errors.Is(err, pgx.ErrNoRows):
			return err
		}
	}
}
