package settings

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Limits of what connections and webhooks send to other systems.
const (
	MaxURL     = 2048 // bytes
	MaxList    = 50   // names in a list
	MaxHeaders = 20
	maxHeader  = 4096 // bytes
)

// SortedNames returns the keys of a map in order.
func SortedNames[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }

// BadHeader returns why a header cannot be sent, or nothing.
func BadHeader(name, value string) string {
	for i := range len(name) {
		if c := name[i] | 0x20; (c < 'a' || c > 'z') && (name[i] < '0' || name[i] > '9') && name[i] != '-' && name[i] != '_' {
			return "not a valid header name: use A-Z, a-z, 0-9, - and _"
		}
	}
	small := strings.ToLower(name)
	switch {
	case name == "" || len(name) > 128:
		return "not a valid header name"
	case slices.Contains([]string{"host", "content-length", "content-type", "transfer-encoding", "connection", "te", "trailer", "upgrade", "user-agent",
		"keep-alive", "proxy-connection"}, small),
		strings.HasPrefix(small, "webhook-"), strings.HasPrefix(small, "windrow-"):
		return "set by Windrow: leave it out"
	case len(value) > maxHeader:
		return fmt.Sprintf("longer than %d bytes", maxHeader)
	}
	if strings.ContainsFunc(value, func(c rune) bool { return c < ' ' && c != '\t' || c == 0x7f }) {
		return "must not contain control characters"
	}
	return ""
}

// UnmaskHeaders returns the headers of a request, with the stored value in place of each wire.Masked.
func UnmaskHeaders(asked, stored map[string]string) (map[string]string, error) {
	headers := maps.Clone(asked)
	for _, name := range SortedNames(asked) {
		if asked[name] != wire.Masked {
			continue
		}
		value, ok := stored[name]
		if !ok {
			return nil, nothingToKeep("headers." + endpoint.Clip(name))
		}
		headers[name] = value
	}
	return headers, nil
}

// nothingToKeep returns the error for a masked field that has no stored value.
func nothingToKeep(field string) error {
	return endpoint.FieldError(field, wire.Masked+" keeps the stored value, but there is none: send the real value")
}
