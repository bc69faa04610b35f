package settings

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// tlsFiles lists the settings with which drivers name files, by the member of extra that contains the text instead.
var tlsFiles = map[string][]string{
	"ca":          {"sslrootcert", "ssl_ca", "ssl_ca_certs", "verify"},
	"client_cert": {"sslcert", "ssl_cert", "ssl_certfile"},
	"client_key":  {"sslkey", "ssl_key", "ssl_keyfile"},
}

// certificateSettings lists the members of extra that contain certificates.
var certificateSettings = []string{"ca", "client_cert", "token_ca"}

// identitySettings lists the members of extra that decide which certificates a connection trusts.
var identitySettings = []string{"ca", "token_ca", "server_name"}

// checkTLS checks the settings for TLS. extra also has the secret members.
func checkTLS(c *command.Connection, extra map[string]json.RawMessage) error {
	var text string
	mode, modes := c.TLSSetting(), tlsModesOf(c.Type)
	raw := extra["tls"]
	malformed := raw != nil && (c.Extra["tls"] == nil || json.Unmarshal(raw, &text) != nil)
	unsupported := mode != "" && !slices.Contains(modes, mode)
	if malformed || unsupported {
		return endpoint.FieldError("extra.tls", fmt.Sprintf("this mode of TLS, or of sslmode, is not available for type %s: use one of %s", c.Type,
			strings.Join(modes, ", ")))
	}
	for _, name := range certificateSettings {
		if raw, ok := extra[name]; ok && !isCertificates(raw) {
			return endpoint.FieldError("extra."+name, "must be a certificate as PEM text, which starts with -----BEGIN CERTIFICATE-----")
		}
	}
	if (extra["client_cert"] == nil) != (extra["client_key"] == nil) {
		return endpoint.FieldError("extra.client_key", "set both client_cert and client_key")
	}
	for _, instead := range SortedNames(tlsFiles) {
		for _, name := range tlsFiles[instead] {
			text = ""
			if json.Unmarshal(extra[name], &text) == nil && text != "" && text != "system" && extra[instead] == nil {
				return endpoint.FieldError("extra."+name, "servers do not read files: put the PEM text into extra."+instead)
			}
		}
	}
	return nil
}

// tlsModesOf returns the values of extra.tls for a type of connection.
func tlsModesOf(kind string) []string {
	switch {
	case wire.ConnectionTypeOf(kind).NegotiatesTLS:
		return command.TLSModes
	case kind == wire.ConnectionSMTP:
		return []string{command.TLSOff, command.TLSRequire, command.TLSVerify, command.TLSStart, command.TLSImplicit, command.TLSNone}
	}
	return []string{command.TLSOff, command.TLSRequire, command.TLSVerifyCA, command.TLSVerify} // these protocols cannot negotiate it
}

// weakensTLS reports whether new settings let another system pose as that of a connection.
func weakensTLS(old, now *command.Connection) bool {
	for _, name := range identitySettings {
		if !bytes.Equal(now.Extra[name], old.Extra[name]) {
			return true
		}
	}
	was, is := old.TLSSetting(), now.TLSSetting()
	if was == "" && is == "" { // a certificate turns on verification
		return old.Extra["client_cert"] != nil && now.Extra["client_cert"] == nil
	}
	// Without a setting, the address decides. So assume the best before, and the worst from now on.
	worst := command.TLSOff
	if wire.ConnectionTypeOf(now.Type).VerifiesTLS {
		worst = command.TLSVerify
	}
	return strength(is, worst) < strength(was, command.TLSVerify)
}

// strength orders the modes of TLS.
func strength(mode, ifEmpty string) int {
	switch mode {
	case "":
		mode = ifEmpty
	case command.TLSStart, command.TLSImplicit:
		mode = command.TLSVerify
	}
	return max(slices.Index(command.TLSModes, mode), 0)
}
