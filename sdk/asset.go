package windrow

import (
	"context"
	"encoding/json"
	"iter"
	"net/http"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// AssetService manages assets. An asset is an external object, such as a table or a file,
// whose changes start schedules and wake sensors.
type AssetService struct{ client *Client }

// List iterates over the assets, sorted by name.
func (s *AssetService) List(ctx context.Context) iter.Seq2[wire.Asset, error] {
	return list[wire.Asset](ctx, s.client, "/assets", nil)
}

// Get returns one asset with its newest events.
func (s *AssetService) Get(ctx context.Context, name string) (*wire.Asset, error) {
	return exchange[wire.Asset](ctx, s.client, http.MethodGet, "/assets/"+escape(name), nil)
}

// PostEvent records that an asset has changed. Runs and sensors that the
// event starts or wakes receive extra, which may be any JSON value or nil.
func (s *AssetService) PostEvent(ctx context.Context, name string, extra any) (*wire.Asset, error) {
	raw, err := json.Marshal(extra)
	if err != nil {
		return nil, err
	}
	return exchange[wire.Asset](ctx, s.client, http.MethodPost, "/assets/"+escape(name)+"/events", wire.AssetEventInput{Extra: raw})
}

// Describe sets the description that people see, and creates the asset if
// it is new.
func (s *AssetService) Describe(ctx context.Context, name, description string) (*wire.Asset, error) {
	return exchange[wire.Asset](ctx, s.client, http.MethodPut, "/assets/"+escape(name), wire.AssetSettings{Description: description})
}

// Delete deletes an asset and its events.
func (s *AssetService) Delete(ctx context.Context, name string) error {
	return s.client.remove(ctx, "/assets/"+escape(name))
}
