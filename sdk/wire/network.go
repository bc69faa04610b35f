package wire

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
)

// NetworkPublic means all hosts of the public internet, in a list of hosts.
const NetworkPublic = "public"

// NetworkCapability lets a task reach the hosts of the pattern that follows.
const NetworkCapability = "network:"

// maxNetwork limits the patterns in a list.
const maxNetwork = 100

// CheckNetwork returns an error unless a list contains only "public", host names, IP addresses,
// and patterns such as *.example.com.
func CheckNetwork(patterns []string) error {
	if len(patterns) > maxNetwork {
		return fmt.Errorf("too many hosts: the limit is %d", maxNetwork)
	}
	for _, pattern := range patterns {
		if _, err := netip.ParseAddr(pattern); err != nil && pattern != NetworkPublic && !isDomain(strings.TrimPrefix(pattern, "*.")) {
			return fmt.Errorf(`%.100q is not a valid host: use "public", api.example.com or *.example.com, without a scheme, port or path`, pattern)
		}
	}
	return nil
}

// isDomain reports whether a string is an ASCII host name with a dot.
func isDomain(text string) bool {
	labels := strings.Split(text, ".")
	return len(text) <= 253 && len(labels) > 1 && !slices.ContainsFunc(labels, func(label string) bool {
		return label == "" || strings.Trim(label, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_") != ""
	})
}

// NetworkAllows reports whether a list contains a host. *.example.com matches all names below
// example.com, but not that one. A name without a dot matches nothing, because it is not public.
func NetworkAllows(patterns []string, host string) bool {
	if ip, err := netip.ParseAddr(host); err != nil && !isDomain(host) || ip.Zone() != "" {
		return false
	}
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		if suffix, ok := strings.CutPrefix(pattern, "*"); ok {
			return strings.HasSuffix(strings.ToLower(host), strings.ToLower(suffix))
		}
		return pattern == NetworkPublic || strings.EqualFold(pattern, host)
	})
}

// Network returns the hosts that a task asks for.
func (t *ModuleTask) Network() (patterns []string) {
	for _, capability := range t.Capabilities {
		if pattern, ok := strings.CutPrefix(capability, NetworkCapability); ok {
			patterns = append(patterns, pattern)
		}
	}
	return patterns
}
