package windrow

import (
	"context"
	"fmt"
	"iter"
	"maps"
	"net/http"
	"net/url"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// list iterates over a paged list of the API. A page may be short or even empty
// although more pages follow.
func list[T any](ctx context.Context, c *Client, path string, query url.Values) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		var zero T
		q := maps.Clone(query)
		if q == nil {
			q = url.Values{}
		}
		for {
			var page wire.List[T]
			if _, err := c.do(ctx, &request{method: http.MethodGet, path: path, query: q}, &page); err != nil {
				yield(zero, err)
				return
			}
			for _, item := range page.Items {
				if !yield(item, nil) {
					return
				}
			}
			if page.NextCursor == "" {
				return
			}
			if page.NextCursor == q.Get("cursor") {
				yield(zero, fmt.Errorf("GET %s: the server returned the same cursor again", path))
				return
			}
			q.Set("cursor", page.NextCursor)
		}
	}
}

// Collect returns the first items of a list, at most limit; 0 means all.
func Collect[T any](items iter.Seq2[T, error], limit int) ([]T, error) {
	all := []T{}
	for item, err := range items {
		if err != nil {
			return all, err
		}
		all = append(all, item)
		if len(all) == limit {
			break
		}
	}
	return all, nil
}

// nonEmpty returns a query with the parameters that have a value.
func nonEmpty(params map[string]string) url.Values {
	q := url.Values{}
	for name, value := range params {
		if value != "" {
			q.Set(name, value)
		}
	}
	return q
}
