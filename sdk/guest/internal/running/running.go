// Package running finds the attempt on whose behalf shared code, such as http.DefaultClient, opens a connection.
package running

import (
	"context"
	"errors"
	"net"
	"slices"
	"sync"
)

// Attempt is a *guest.Context.
type Attempt interface {
	DialContext(ctx context.Context, network, address string) (net.Conn, error)
	DialTLSContext(ctx context.Context, network, address string) (net.Conn, error)
	HostCall(op int32, arg []byte) ([]byte, error)
}

// Key is the key of the context value that holds the attempt.
type Key struct{}

// ErrNone reports that no task is running.
var ErrNone = errors.New("the network is available only while a task runs")

// A sandbox runs one attempt at a time. Parallel tests run several.
var (
	mu       sync.Mutex
	attempts = make([]Attempt, 0, 1)
)

// Add notes that an attempt has started.
func Add(a Attempt) {
	mu.Lock()
	defer mu.Unlock()
	attempts = append(attempts, a)
}

// Remove notes that it has ended.
func Remove(a Attempt) {
	mu.Lock()
	defer mu.Unlock()
	attempts = slices.DeleteFunc(attempts, func(other Attempt) bool { return other == a })
}

// Find returns the attempt from which ctx derives, or else the only one.
func Find(ctx context.Context) (Attempt, error) {
	if a, ok := ctx.Value(Key{}).(Attempt); ok {
		return a, nil
	}
	mu.Lock()
	defer mu.Unlock()
	switch len(attempts) {
	case 0:
		return nil, ErrNone
	case 1:
		return attempts[0], nil
	}
	return nil, errors.New("several tasks are running in this test: pass the task's context to the request, or remove t.Parallel")
}

// Dial opens a connection for the attempt that Find returns.
func Dial(ctx context.Context, network, address string) (net.Conn, error) {
	a, err := Find(ctx)
	if err != nil {
		return nil, err
	}
	return a.DialContext(ctx, network, address)
}

// DialTLS is like Dial, with TLS.
func DialTLS(ctx context.Context, network, address string) (net.Conn, error) {
	a, err := Find(ctx)
	if err != nil {
		return nil, err
	}
	return a.DialTLSContext(ctx, network, address)
}
