package worker

import (
	"context"

	"github.com/windrow-dev/windrow/runtime/host"
	"github.com/windrow-dev/windrow/runtime/recordkey"
)

func (w *Worker) storeCode(context.Context, *job, *recordkey.Key) ([]string, error) { return nil, nil }

func (w *Worker) loadCode(_ context.Context, m host.Module, _ []string, _ *recordkey.Key) (host.Module, error) {
	return m, nil
}
