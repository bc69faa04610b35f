//go:build linux

// Package celery runs tasks in Celery, to compare them with tasks in Windrow.
package celery

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// Worker is a Celery worker with its own Redis, which writes every change to disk before
// it answers.
type Worker struct {
	ctx           context.Context
	python        string
	env           []string
	dir           string
	redis, worker *exec.Cmd
}

// Start starts a worker. Its script gets the address of Redis in the variable REDIS. With
// the argument worker, the script must run the worker. With others, it must print numbers.
// Env contains more variables.
func Start(ctx context.Context, python string, script []byte, env ...string) (*Worker, error) {
	if _, err := exec.LookPath("redis-server"); err != nil {
		return nil, errors.New("redis-server is not installed")
	}
	if exec.CommandContext(ctx, python, "-c", "import celery, redis").Run() != nil {
		return nil, fmt.Errorf("%s has no package celery[redis]", python)
	}
	dir, err := os.MkdirTemp("", "windrow-bench-celery-")
	if err != nil {
		return nil, err
	}
	w := &Worker{ctx: ctx, python: python, dir: dir}
	w.env = append(append(os.Environ(), "REDIS=redis+socket://"+filepath.Join(dir, "redis.sock")), env...)
	if err := os.WriteFile(filepath.Join(dir, "script.py"), script, 0o600); err != nil {
		return nil, err
	}
	w.redis = exec.Command("redis-server", "--port", "0", "--unixsocket", "redis.sock",
		"--dir", dir, "--appendonly", "yes", "--appendfsync", "always", "--save", "")
	w.redis.Dir = dir
	if err := w.redis.Start(); err != nil {
		return nil, err
	}
	w.worker = w.command("worker")
	w.worker.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if err := w.worker.Start(); err != nil {
		w.Stop()
		return nil, err
	}
	return w, nil
}

func (w *Worker) command(args ...string) *exec.Cmd {
	cmd := exec.CommandContext(w.ctx, w.python, append([]string{"script.py"}, args...)...)
	cmd.Dir, cmd.Env = w.dir, w.env
	return cmd
}

// Values runs the script with an argument, and returns the numbers that it prints.
func (w *Worker) Values(argument string) ([]float64, error) {
	cmd := w.command(argument)
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("celery: %w", err)
	}
	var values []float64
	for field := range strings.FieldsSeq(string(out)) {
		v, err := strconv.ParseFloat(field, 64)
		if err != nil {
			return nil, fmt.Errorf("celery: %w", err)
		}
		values = append(values, v)
	}
	return values, nil
}

// Pids returns the process ids of the worker and of its Redis.
func (w *Worker) Pids() []int { return []int{w.worker.Process.Pid, w.redis.Process.Pid} }

// Stop ends the processes. The worker has processes of its own.
func (w *Worker) Stop() {
	if w.worker != nil && w.worker.Process != nil {
		_ = syscall.Kill(-w.worker.Process.Pid, syscall.SIGTERM)
		done := make(chan struct{})
		go func() { _ = w.worker.Wait(); close(done) }()
		select {
		case <-done:
		case <-time.After(10 * time.Second):
			_ = syscall.Kill(-w.worker.Process.Pid, syscall.SIGKILL)
		}
	}
	_ = w.redis.Process.Kill()
	_ = w.redis.Wait()
	_ = os.RemoveAll(w.dir)
}
