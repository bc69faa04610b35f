package wire

// WebhookSettings is the body of PUT /v1/webhooks/{name}.
type WebhookSettings struct {
	// URL receives the events by POST. For e-mail, it is "mailto:" and a list
	// of addresses, such as mailto:ops@example.com.
	URL string `json:"url"`
	// Connection names a connection of type smtp for sending e-mail.
	Connection string `json:"connection,omitempty"`
	// Events lists event types such as "task.failure", or prefixes that end
	// with a dot, such as "run.".
	Events []string `json:"events"`
	Tasks  string   `json:"tasks,omitempty"`  // pattern for "MODULE.TASK", with *; filters only events of tasks
	Queues []string `json:"queues,omitempty"` // filters only events of tasks
	// Labels selects events of tasks and runs that have all of these labels.
	Labels map[string]string `json:"labels,omitempty"`
	// Secret signs each delivery. It is "whsec_" and base64, or any text of 16
	// to 256 bytes. To replace it, separate the new and the old one by a space: then
	// each delivery has both signatures. Responses never contain it. If it is
	// omitted, the webhook keeps its secret; "" removes it.
	Secret *string `json:"secret,omitempty"`
	// Headers are added to each delivery. Responses never contain their values.
	// If they are omitted, the webhook keeps its headers; {} removes them.
	// The value "***" keeps a single header.
	Headers     map[string]string `json:"headers,omitzero"`
	Active      *bool             `json:"active,omitempty"`       // false stops deliveries; the default is true
	Timeout     *Duration         `json:"timeout,omitempty"`      // of an attempt; the default is 10s, for e-mail 30s
	MaxAttempts *uint32           `json:"max_attempts,omitempty"` // the event is then given up; the default 0 allows as many as fit into max_age
	MaxAge      *Duration         `json:"max_age,omitempty"`      // age at which an event is given up; the default is 24h
	// Concurrency is the maximum number of concurrent deliveries. More than 1,
	// the default, can change the order of events. For e-mail, it is the
	// maximum number of events in one message, 100 by default.
	Concurrency *uint32 `json:"concurrency,omitempty"`
}

// Webhook is the state of a webhook, as GET /v1/webhooks/{name} returns it.
type Webhook struct {
	Name        string            `json:"name"`
	Version     uint32            `json:"version"`
	URL         string            `json:"url"`
	Connection  string            `json:"connection,omitempty"` // connection for sending e-mail
	Events      []string          `json:"events"`
	Tasks       string            `json:"tasks,omitempty"`
	Queues      []string          `json:"queues,omitempty"`
	Labels      map[string]string `json:"labels,omitempty"`
	Signed      bool              `json:"signed"`            // the webhook has a secret
	Headers     []string          `json:"headers,omitempty"` // names of the headers
	Active      bool              `json:"active"`
	Disabled    string            `json:"disabled,omitempty"` // reason why it was stopped; to start it again, update the webhook
	Timeout     Duration          `json:"timeout"`
	MaxAttempts uint32            `json:"max_attempts"`
	MaxAge      Duration          `json:"max_age"`
	Concurrency uint32            `json:"concurrency"`
	Pending     uint64            `json:"pending"`   // events that still have to be delivered
	Delivered   uint64            `json:"delivered"` // events that the receiver has accepted
	GivenUp     uint64            `json:"given_up"`  // events that the receiver did not accept
	Dropped     uint64            `json:"dropped"`   // events dropped because more than 100,000 were pending
	UpdatedAt   Time              `json:"updated_at,omitzero"`
}

// WebhookDelivery is one attempt to deliver an event.
type WebhookDelivery struct {
	Event   string  `json:"event"` // id of the event, INDEX-N
	Type    string  `json:"type"`
	Attempt uint32  `json:"attempt"`
	State   string  `json:"state"` // "delivered", "failed" or "given_up"
	At      Time    `json:"at"`
	TookMS  float64 `json:"took_ms"`
	Status  uint32  `json:"status,omitempty"` // of HTTP or SMTP; omitted without a response
	Error   string  `json:"error,omitempty"`
}
