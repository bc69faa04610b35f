// Package reference describes the HTTP API: it generates the OpenAPI document from the
// table of endpoints, and has the web page that displays it.
package reference

import (
	"fmt"
	"strings"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/api/openapi"
)

const about = `Windrow runs tasks, such as Python functions, in sandboxes. You can send every request to any node.

- **Errors** are RFC 9457 problems (application/problem+json). code is stable, detail says what is wrong and what to do, and field is the path of a wrong field.
- **Lists** accept limit and cursor. To get the next page, pass next_cursor as cursor. A page can be short, even empty, while next_cursor is set.
- **Repeats**: every POST accepts an Idempotency-Key. For 24 hours, the same key and body get the same response, with the header Idempotency-Replayed.
- **Consistency**: the header X-Windrow-Index says how new a response is. With ?min_index=, any node waits until its data is as new.
- **Durations** are strings such as "250ms", "30s" or "24h", or a number of seconds. Sizes are "64MiB" or a number of bytes. Times are RFC 3339.
- **Fields**: requests with unknown fields are refused; responses may gain fields. In a request, null means not given, except for input.
- **MessagePack**: with Accept: application/msgpack, responses are MessagePack instead of JSON, except errors.
- **Compression**: bodies may use Content-Encoding gzip or zstd. Every GET endpoint also answers HEAD.`

// JSON returns the OpenAPI document for a table of endpoints as text.
func JSON(endpoints []endpoint.Endpoint, tags []openapi.Tag) ([]byte, error) {
	d, err := Document(endpoints, tags, descriptions)
	if err != nil {
		return nil, err
	}
	return d.JSON()
}

// Document returns the OpenAPI document for a table of endpoints. Each tag describes a
// group of them. The descriptions are in the format of descriptions.json.
func Document(endpoints []endpoint.Endpoint, tags []openapi.Tag, descriptions []byte) (*openapi.Document, error) {
	f, err := schemaOverrides(descriptions)
	if err != nil {
		return nil, err
	}
	schemas := &openapi.Schemas{Overrides: f}
	d := openapi.Document{
		OpenAPI: openapi.Version, Info: openapi.Info{Title: "Windrow", Version: "v1", Description: about},
		Security: []map[string][]string{{}, {"token": {}}}, Tags: tags,
	}
	var problems openapi.Members[*openapi.Response]
	for i := range endpoints {
		e := &endpoints[i]
		op, err := (*operation)(e).document(schemas, &problems)
		if err != nil {
			return nil, fmt.Errorf("document %s %s: %w", e.Method, e.Path, err)
		}
		path := Path(e.Path)
		p, ok := d.Paths.Get(path)
		if !ok {
			p = &openapi.Path{}
			d.Paths.Add(path, p)
		}
		p.Operations.Add(strings.ToLower(e.Method), op)
	}
	if err := workflowSchemas(schemas); err != nil {
		return nil, err
	}
	schemas.List.Sort()
	problems.Sort()
	d.Components = openapi.Components{Schemas: schemas.List, Parameters: parameters(), Responses: problems,
		Headers: openapi.Members[*openapi.Header]{
			{Name: "Index", Value: &openapi.Header{Description: "The log index up to which the response includes all changes.", Schema: whole(0, 1<<53, nil)}},
			{Name: "Replayed", Value: &openapi.Header{Description: "true if this is the response to an earlier request with the same Idempotency-Key.",
				Schema: openapi.Texts("true")}},
		},
		SecuritySchemes: openapi.Members[*openapi.Security]{{Name: "token", Value: &openapi.Security{Type: "http", Scheme: "bearer",
			Description: "Required if the node was started with --auth token."}}},
	}
	return &d, nil
}
