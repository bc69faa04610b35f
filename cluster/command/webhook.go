package command

import (
	"encoding/base64"
	"fmt"
	"slices"
	"strings"
)

// HookFilter selects the transitions for which a webhook receives events.
type HookFilter struct {
	// Events lists event types such as "task.failure", or prefixes that end
	// with a dot, such as "run.".
	Events []string
	// Tasks is a pattern for MODULE.TASK with *. Queues lists queue names. If
	// they are empty, all match. They filter only the events of tasks.
	Tasks  string
	Queues []string
}

// Webhook is the body of a webhook's document as JSON. It holds the settings
// that the leader needs for deliveries, and those that readers see.
type Webhook struct {
	URL         string   `json:"url"`
	Connection  string   `json:"connection,omitempty"` // of type smtp; only for mailto: URLs
	Headers     []string `json:"headers,omitempty"`    // header names; the values are encrypted
	Signed      bool     `json:"signed,omitempty"`     // a signing secret is stored, encrypted
	Timeout     int64    `json:"timeout"`              // of an attempt, in nanoseconds
	MaxAttempts uint32   `json:"max_attempts"`         // 0: no limit except MaxAge
	MaxAge      int64    `json:"max_age"`              // of an event, in nanoseconds
	Concurrency uint32   `json:"concurrency"`          // limit of concurrent deliveries; for mail, limit of events in one mail
	// Labels lists labels that a task or run must have for its events to be
	// sent. The leader checks them, so that the machine need not hold labels in
	// memory.
	Labels map[string]string `json:"labels,omitempty"`
	// Sealed is an encrypted WebhookSecrets, as the keyring returns it.
	Sealed string `json:"sealed,omitempty"`
}

// Target returns the scheme and host that the webhook calls. Its secrets are
// encrypted for this target only.
func (w *Webhook) Target() string { return origin(w.URL) }

// WebhookSecrets holds the fields of a webhook that can never be read back.
type WebhookSecrets struct {
	Secret  string            `json:"secret,omitempty"`
	Headers map[string]string `json:"headers,omitempty"`
}

// DeliveryOutcome is the result of a delivery attempt.
type DeliveryOutcome uint8

// Results of delivery attempts.
const (
	DeliveryFailed   DeliveryOutcome = iota // another attempt follows
	DeliveryDone                            // the receiver accepted the event
	DeliveryGivenUp                         // no further attempt follows
	DeliveryFiltered                        // not sent, because the labels do not match
)

var deliveryEnds = [...]string{"failed", "delivered", "given_up", "unwanted"}

// String returns the name that users see.
func (e DeliveryOutcome) String() string { return deliveryEnds[min(int(e), len(deliveryEnds)-1)] }

// MaxDelivered is the limit of attempts in one RecordDeliveries.
const MaxDelivered = 100

// RecordDeliveries records the results of attempts to deliver a webhook's
// events. Repeated results count once.
type RecordDeliveries struct {
	Namespace string
	Name      string
	Attempts  []DeliveryAttempt
	// Disable is the reason to disable this version of the webhook, or "".
	Disable string
	Version uint32
}

// DeliveryAttempt is one attempt to deliver an event.
type DeliveryAttempt struct {
	Seq     uint64 // number of the event in the webhook's outbox
	Index   uint64 // the event's id is INDEX-N
	N       uint32
	Type    string
	Attempt uint32 // 1 for the first attempt
	End     DeliveryOutcome
	At      int64 // machine time
	Took    int64
	Status  uint32 // HTTP or SMTP status; 0 without a response
	Error   string
}

// PingWebhook adds a test event to a webhook's outbox.
type PingWebhook struct {
	Namespace string
	Name      string
	Idem      *Idempotency
}

// Outbox is the state of a webhook's deliveries.
type Outbox struct {
	Namespace string
	Name      string
	Version   uint32 // of the document
	Paused    bool
	Disabled  string // reason why the webhook was disabled, or ""
	// First is the number of the oldest event that may be pending. Next is the
	// number of the next new event. Slots holds the events between them that
	// were tried, sorted.
	First, Next uint64
	Slots       []OutboxSlot
	Pending     uint64
	Delivered   uint64
	GivenUp     uint64
	Dropped     uint64 // number of events dropped because too many were pending
}

// OutboxSlot is the state of an event that was tried.
type OutboxSlot struct {
	Seq   uint64
	Tries uint32
	Done  bool
}

// SecretPrefix is the prefix of secrets in the format of Standard Webhooks.
// Their key follows in base64.
const SecretPrefix = "whsec_"

// SigningKeys returns the keys for a webhook's secret. A secret can consist of
// several in the format of Standard Webhooks, so that receivers can replace theirs
// one after the other.
func SigningKeys(secret string) (keys [][]byte, err error) {
	list := strings.Fields(secret)
	if len(list) == 0 || slices.ContainsFunc(list, func(s string) bool { return !strings.HasPrefix(s, SecretPrefix) }) {
		return [][]byte{[]byte(secret)}, nil
	}
	for _, s := range list {
		key, err := base64.StdEncoding.DecodeString(strings.TrimPrefix(s, SecretPrefix))
		if err != nil {
			return nil, fmt.Errorf("a secret that starts with %s must continue in base64: %w", SecretPrefix, err)
		}
		keys = append(keys, key)
	}
	return keys, nil
}
