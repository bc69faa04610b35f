package cli

import (
	"context"
	"regexp"
	"strings"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// idLength is the length of a whole id.
const idLength = 36

// ID returns the short form of a task's or run's id on a terminal. All commands
// accept it.
func (a *App) ID(id string) string {
	if !a.Screen.Terminal {
		return id
	}
	return wire.ShortID(id)
}

// FullTaskIDs returns the whole ids for short ones. The API accepts short ids in paths,
// but not in bodies and queries.
func FullTaskIDs(ctx context.Context, c *windrow.Client, ids []string) ([]string, error) {
	full := make([]string, len(ids))
	for i, id := range ids {
		full[i] = id
		if len(id) < idLength {
			t, err := c.Tasks.Get(ctx, id)
			if err != nil {
				return nil, err
			}
			full[i] = t.ID
		}
	}
	return full, nil
}

// FullRunID works like FullTaskIDs for a run. An empty id stays empty.
func FullRunID(ctx context.Context, c *windrow.Client, id string) (string, error) {
	if id == "" || len(id) >= idLength {
		return id, nil
	}
	r, err := c.Runs.Get(ctx, id)
	if err != nil {
		return "", err
	}
	return r.ID, nil
}

// shortIDs matches the results of wire.ShortID for tasks.
var shortIDs = regexp.MustCompile(`^[0-9a-f]{8}(\.[0-9a-f]+)?$`)

// TaskOrID returns the whole id if text is the short id of a task. Otherwise, text is a
// task's name, which stays as it is.
func TaskOrID(ctx context.Context, c *windrow.Client, text string) (string, error) {
	if !shortIDs.MatchString(text) {
		return text, nil
	}
	t, err := c.Tasks.Get(ctx, text)
	switch {
	case windrow.IsNotFound(err):
		return text, nil
	case err != nil:
		return "", err
	}
	return t.ID, nil
}

// FullBackfillID returns the whole id of the newest backfill whose id ends with a short
// one. The server knows the short ids of tasks and runs only.
func FullBackfillID(ctx context.Context, c *windrow.Client, id string) (string, error) {
	if len(id) < idLength {
		for b, err := range c.Backfills.List(ctx) {
			if err != nil {
				return "", err
			}
			if wire.ShortID(b.ID) == id || strings.HasSuffix(b.ID, id) && len(id) >= shortLength {
				return b.ID, nil
			}
		}
	}
	return id, nil
}

// shortLength is the minimum length of a short id.
const shortLength = 8
