package egress

import (
	"fmt"
	"net/netip"
	"strings"
	"unicode"

	"golang.org/x/net/idna"
)

// CanonicalHost returns the one spelling of a host name or IP address that callers both check and dial:
// ASCII in lower case, without brackets or a trailing dot. International names are converted with IDNA.
//
// Unicode case folding and IDNA disagree about some letters. A check that folded a name by itself
// could therefore approve one domain while the HTTP client contacts another.
func CanonicalHost(host string) (string, error) {
	name := host
	if strings.ContainsFunc(name, func(r rune) bool { return r > unicode.MaxASCII }) {
		var err error
		name, err = idna.Lookup.ToASCII(name)
		if err != nil {
			return "", invalidHost(host)
		}
	}
	name = strings.ToLower(strings.TrimSuffix(strings.Trim(name, "[]"), "."))
	if name == "" || strings.HasSuffix(name, ".") || strings.ContainsAny(name, "[]") {
		return "", invalidHost(host)
	}
	if ip, err := netip.ParseAddr(name); err == nil {
		return ip.Unmap().String(), nil
	}
	return name, nil
}

func invalidHost(host string) error {
	return fmt.Errorf("%.255q is not a valid host: use a name such as api.example.com, or an IP address", host)
}
