package wire

// Route sets options for calls by task name, unless the call or its module sets
// them.
type Route struct {
	// Match is a pattern for "MODULE.TASK": * matches any text, ? one
	// character, and [a-z] one character of a range.
	Match string `json:"match"`

	Call `scope:"task"`
}

func (*Route) example() string { return `a route such as {"match": "etl.*", "queue": "heavy"}` }

// UnmarshalJSON decodes a route as strictly as [Decode].
func (r *Route) UnmarshalJSON(b []byte) error { return unmarshal(b, r) }

// Routes is the body of PUT /v1/routes and the response to GET /v1/routes. The
// first route that matches a task applies.
type Routes struct {
	Routes []Route `json:"routes" max:"256"`
	// Version changes with every update, and is omitted if no list is stored. In a request, it works like If-Match.
	Version uint32 `json:"version,omitempty"`
}
