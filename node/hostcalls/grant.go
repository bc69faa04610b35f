package hostcalls

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/secret"
	"github.com/windrow-dev/windrow/internal/keyring"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/builtin"
	"github.com/windrow-dev/windrow/runtime/connect"
	"github.com/windrow-dev/windrow/runtime/worker"
	"github.com/windrow-dev/windrow/sdk/abi"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// grantRequest names what an attempt wants to reach: a host, or for abi.OpHTTP a connection instead.
type grantRequest struct {
	Host       string `json:"host,omitempty"`
	Port       int    `json:"port,omitempty"`
	Connection string `json:"connection,omitempty"`
	// KnownWorkers is the digest of the workerAddresses that the node has.
	KnownWorkers string `json:"known_workers,omitempty"`
}

// grant allows one stream, request or signature. It must never reach a sandbox.
type grant struct {
	// Target is nil for a host of the public internet.
	Target *connect.Target `json:"target,omitempty"`
	// NoConnection says why abi.OpPresign has no Target. That is no error, because a task can have a key of its own.
	NoConnection string `json:"no_connection,omitempty"`
	// Workers is nil if the node already has the current list.
	Workers *workerAddresses `json:"workers,omitempty"`
}

// workerAddresses lists the addresses on which workers listen. They travel with grants, so that a new
// worker is blocked from the next connect on.
type workerAddresses struct {
	Digest string   `json:"digest"`
	List   []string `json:"list"`
}

// grant returns the grant for a request as JSON. It sees every change of credentials and permissions that has been acknowledged.
func (c clusterCalls) grant(ctx context.Context, q *request) ([]byte, error) {
	t, err := c.syncedAttempt(ctx, q.ID, q.Fence, endpoint.Linearizable)
	if err != nil {
		return nil, err
	}
	var g grant
	switch {
	case q.Op == worker.OpTestConnection:
		g, err = c.grantTest(&t)
	case q.Op == abi.OpPresign:
		g, err = c.grantSignature(&t, q.Grant)
	case q.Op == abi.OpConnect:
		g, err = c.grantStream(&t, q.Grant)
	case q.Grant.Host == "":
		g, err = c.grantHTTP(&t, q.Grant.Connection)
	default:
		err = c.checkPublic(&t.Spec, q.Grant.Host)
	}
	if err != nil {
		return nil, err
	}
	list := c.server.WorkerListeners()
	if digest := fmt.Sprintf("%x", sha256.Sum256([]byte(strings.Join(list, " ")))); digest != q.Grant.KnownWorkers {
		g.Workers = &workerAddresses{digest, list}
	}
	return json.Marshal(&g)
}

func (c clusterCalls) grantStream(t *queue.View, to *grantRequest) (grant, error) {
	if err := c.checkStarter(t, to.Host); err != nil {
		return grant{}, err
	}
	found, err := c.secrets.ForStream(&t.Spec, to.Host, to.Port)
	if errors.Is(err, secret.ErrPublic) {
		return grant{}, nil
	}
	if err != nil {
		return grant{}, c.denial(&t.Spec, to.Host, err)
	}
	target := c.targetOf(t, found)
	target.Optional = c.secrets.IsOptional(&t.Spec, to.Host)
	return grant{Target: target}, nil
}

func (c clusterCalls) grantHTTP(t *queue.View, connection string) (grant, error) {
	if err := c.checkStarter(t, connection); err != nil {
		return grant{}, err
	}
	found, err := c.secrets.ForTask(&t.Spec, connection)
	if err != nil {
		return grant{}, c.denial(&t.Spec, connection, err)
	}
	target := c.targetOf(t, found)
	target.Optional = c.secrets.IsOptional(&t.Spec, connection)
	return grant{Target: target}, nil
}

func (c clusterCalls) checkPublic(task *queue.Spec, hostname string) error {
	if err := c.secrets.CheckPublic(task, hostname); err != nil {
		return c.denial(task, hostname, err)
	}
	return nil
}

func (c clusterCalls) grantSignature(t *queue.View, to *grantRequest) (grant, error) {
	if err := c.checkStarter(t, to.Host); err != nil {
		return grant{}, err
	}
	found, err := c.secrets.ForStream(&t.Spec, to.Host, to.Port)
	switch {
	case errors.Is(err, keyring.ErrUnknownKey):
		return grant{}, err
	case err != nil:
		return grant{NoConnection: err.Error()}, nil //nolint:nilerr // see NoConnection
	case found.Type != wire.ConnectionAWS:
		return grant{NoConnection: fmt.Sprintf("connection %s has type %s, not aws", found.Name, found.Type)}, nil
	}
	return grant{Target: c.targetOf(t, found)}, nil
}

// grantTest grants the connection that the input of a connection test names. The worker has no say in that.
func (c clusterCalls) grantTest(t *queue.View) (grant, error) {
	if !builtin.IsConnectionTest(&t.Spec) || !t.RetryOf.IsZero() { // a manual retry needs fewer permissions than a test
		return grant{}, errors.New("this task cannot test connections: use windrow connection test")
	}
	var name string
	stored, _, err := c.server.Task(t.Spec.Namespace, t.ID)
	if err == nil {
		err = json.Unmarshal(stored.Payload.Input, &name)
	}
	if err != nil {
		return grant{}, fmt.Errorf("read the input of the test: %w", err)
	}
	found, err := c.secrets.Target(t.Spec.Namespace, name)
	if err != nil {
		return grant{}, err
	}
	return grant{Target: c.targetOf(t, found)}, nil
}

// targetOf converts a connection for the protocols that connect tasks.
func (c clusterCalls) targetOf(attempt *queue.View, t *secret.Target) *connect.Target {
	to := &connect.Target{
		Namespace: t.Namespace, Name: t.Name, Version: t.Version, Type: t.Type,
		BaseURL: t.BaseURL, IsWebhook: t.IsWebhook, Host: t.Host, Port: t.Port, Schema: t.Schema,
		Login: t.Login, Password: t.Password, Token: t.Token, Headers: t.Headers, Extra: t.Extra, Hide: t.Hide,
		NodeIdentity: t.Type == wire.ConnectionAWS && c.secrets.Access(t.Namespace).NodeIdentity,
		Attempt:      fmt.Sprint(attempt.ID, attempt.Fence), Module: attempt.Spec.Module,
	}
	for _, other := range t.Others {
		to.Others = append(to.Others, c.targetOf(attempt, other))
	}
	return to
}
