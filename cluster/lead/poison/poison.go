// Package poison finds work that ends the leader's process, for example by using all its memory.
// Each new leader would repeat such work, and end in the same way.
//
// Work that takes a while has a file, which is deleted when the work ends. So the files that a
// server finds at its start name the work that ran when it died. They need no sync, because the
// machine survives the process.
package poison

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"runtime/debug"
	"strconv"
	"sync"
	"time"
)

// ErrPoison reports work that has panicked, or that ran when the leader ended twice.
var ErrPoison = errors.New("the work ends the leader")

const (
	// maxDeaths is the number of deaths after which work is not tried again.
	maxDeaths = 2
	// recordAfter is the time from which work has a file. Using all memory takes longer, and
	// nearly all other work is faster.
	recordAfter = 100 * time.Millisecond
)

// Detector runs work, and remembers in a folder what is running. It is safe for concurrent use.
type Detector struct {
	dir    string
	log    *slog.Logger
	deaths map[string]int // by key; it never changes
	alone  chan struct{}  // suspects run one at a time, so that the next death has one cause
}

// Open reads and empties the folder.
func Open(dir string, log *slog.Logger) (*Detector, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	files, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	d := &Detector{dir: dir, log: log, deaths: map[string]int{}, alone: make(chan struct{}, 1)}
	var guilty []string
	for _, f := range files {
		name := filepath.Join(dir, f.Name())
		text, err := os.ReadFile(name)
		if err = errors.Join(err, os.Remove(name)); err != nil {
			return nil, err
		}
		deaths, _ := strconv.Atoi(string(text)) // the process may have died before it wrote the number
		d.deaths[f.Name()] = max(deaths, 1)
		if deaths >= maxDeaths {
			guilty = append(guilty, f.Name())
		}
		log.Warn("the leader was working on a task when this server died", "work", f.Name(), "times", max(deaths, 1))
	}
	if len(guilty) > 1 {
		for _, key := range guilty {
			d.deaths[key] = maxDeaths - 1
		}
	}
	return d, nil
}

// Run calls work and returns its error, or ErrPoison. key must be a valid file name. inherited
// means that the previous leader has left the work unfinished, so it may have died of it. A nil
// Detector only calls work.
func (d *Detector) Run(key string, inherited bool, work func() error) (err error) {
	if d == nil {
		return work()
	}
	deaths := d.deaths[key]
	switch {
	case deaths >= maxDeaths:
		d.log.Error("gave up work that has ended the leader twice", "work", key)
		return ErrPoison
	case deaths > 0:
		d.alone <- struct{}{}
		defer func() { <-d.alone }()
	case inherited:
		deaths = 1
	}
	defer d.record(key, deaths+1)()
	defer func() {
		if r := recover(); r != nil {
			d.log.Error("gave up work that made the leader panic", "work", key, "panic", fmt.Sprint(r), "stack", string(debug.Stack()))
			err = ErrPoison
		}
	}()
	return work()
}

// record writes the file of some work after recordAfter, unless end was called. end deletes it.
func (d *Detector) record(key string, deaths int) (end func()) {
	var written sync.WaitGroup
	written.Add(1)
	timer := time.AfterFunc(recordAfter, func() {
		defer written.Done()
		if err := os.WriteFile(filepath.Join(d.dir, key), []byte(strconv.Itoa(deaths)), 0o600); err != nil {
			d.log.Debug("failed to record the work of the leader", "work", key, "err", err)
		}
	})
	return func() {
		if !timer.Stop() {
			written.Wait()
			_ = os.Remove(filepath.Join(d.dir, key)) // it does not exist if the disk is full
		}
	}
}
