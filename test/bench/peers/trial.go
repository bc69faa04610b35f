package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"time"
)

// trial is one round of one system. It owns the system's processes and its data.
type trial struct {
	dir       string
	figures   *report
	processes []*exec.Cmd
}

// newTrial keeps the data in /var/tmp, because /tmp may be in memory, where a sync costs nothing.
func newTrial(figures *report) (*trial, error) {
	dir, err := os.MkdirTemp("/var/tmp", "windrow-peers-")
	if err != nil {
		return nil, err
	}
	return &trial{dir: dir, figures: figures}, os.Chmod(dir, 0o711) // PostgreSQL runs as another user
}

// command returns a command with additional variables, in a process group of its own.
func command(env []string, program string, args ...string) *exec.Cmd {
	cmd := exec.Command(program, args...)
	cmd.Env = append(os.Environ(), env...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	return cmd
}

// run runs a command to its end.
func run(cmd *exec.Cmd) error {
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w\n%s", cmd, err, out)
	}
	return nil
}

// start starts servers, which run until stop.
func (t *trial) start(servers ...*exec.Cmd) error {
	log, err := os.OpenFile(filepath.Join(t.dir, "log"), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	defer log.Close()
	for _, cmd := range servers {
		cmd.Stdout, cmd.Stderr = log, log
		if err := cmd.Start(); err != nil {
			return err
		}
		t.processes = append(t.processes, cmd)
	}
	return nil
}

func (t *trial) stop() {
	for _, cmd := range slices.Backward(t.processes) {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) // it may have ended
		_ = cmd.Wait()
	}
}

// await calls try until it succeeds, while a server starts.
func await(ctx context.Context, try func() error) error {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Minute)
	defer cancel()
	for {
		err := try()
		if err == nil {
			return nil
		}
		select {
		case <-ctx.Done():
			return err
		case <-time.After(200 * time.Millisecond):
		}
	}
}

const postgresURL = "postgresql://bench@127.0.0.1/postgres"

// startPostgres starts a database that syncs each commit, as it does by default.
func (t *trial) startPostgres(ctx context.Context) error {
	const nobody = 65534
	data := filepath.Join(t.dir, "postgres")
	if err := os.Mkdir(data, 0o700); err != nil {
		return err
	}
	if err := os.Chown(data, nobody, nobody); err != nil {
		return err
	}
	programs, err := filepath.EvalSymlinks(installed("postgres"))
	if err != nil {
		return err
	}
	postgres := func(program string, args ...string) *exec.Cmd {
		cmd := command([]string{"PGDATA=" + data}, filepath.Join(programs, program), args...)
		cmd.Dir = data
		cmd.SysProcAttr.Credential = &syscall.Credential{Uid: nobody, Gid: nobody}
		return cmd
	}
	if err := run(postgres("initdb", "--username=bench", "--auth=trust", "--encoding=UTF8", "--no-locale")); err != nil {
		return err
	}
	if err := t.start(postgres("postgres", "--unix_socket_directories=", "--shared_buffers=1GB", "--max_connections=300")); err != nil {
		return err
	}
	return await(ctx, func() error { return run(postgres("pg_isready", "--dbname", postgresURL)) })
}
