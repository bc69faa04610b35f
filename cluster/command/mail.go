package command

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"strings"
)

// Types of connections. For all others, see wire.ConnectionType.
const (
	HTTPConnection = "http"
	AWSConnection  = "aws"
	SMTPConnection = "smtp" // to mail servers
)

// maxMailTo is the limit of recipients of a mail.
const maxMailTo = 50

// TaskURL is the prefix of a webhook's URL that calls a task: task:MODULE.TASK.
const TaskURL = "task:"

// MailTo returns the addresses of a URL such as mailto:ops@example.com,a@b.org.
// It returns none for URLs with another scheme.
func MailTo(text string) ([]string, error) {
	u, err := url.Parse(text)
	if err != nil || u.Scheme != "mailto" {
		return nil, nil //nolint:nilerr // it is for others to say what is wrong with it
	}
	if u.RawQuery != "" || u.ForceQuery || u.Fragment != "" {
		return nil, errors.New("a mailto: URL can contain only addresses, because Windrow writes subject and text")
	}
	list := strings.Split(u.Opaque, ",")
	if len(list) > maxMailTo {
		return nil, fmt.Errorf("a mail can have at most %d recipients", maxMailTo)
	}
	for i, raw := range list {
		a, err := url.PathUnescape(raw)
		if err != nil || !IsMailAddress(a) {
			return nil, fmt.Errorf("%.100q is not a valid address: use mailto:ops@example.com,team@example.com", raw)
		}
		list[i] = a
	}
	return list, nil
}

// IsMailAddress reports whether a text is a plain ASCII address. Names, quotes
// and comments are refused, so the address cannot end a header or a command.
func IsMailAddress(text string) bool {
	local, domain, ok := strings.Cut(text, "@")
	return ok && len(local) <= 64 && len(domain) <= 253 && dotted(local, "!#$%&'*+/=?^_`{|}~-") && dotted(domain, "-")
}

// dotted reports whether a text consists of words joined by dots. Words contain
// letters, digits and the characters in also.
func dotted(text, also string) bool {
	for word := range strings.SplitSeq(text, ".") {
		if word == "" {
			return false
		}
		for _, c := range word {
			if (c < 'a' || c > 'z') && (c < 'A' || c > 'Z') && (c < '0' || c > '9') && !strings.ContainsRune(also, c) {
				return false
			}
		}
	}
	return true
}

// Values of the TLS mode for mail servers.
const (
	TLSStart    = "starttls" // starts in plain text and is encrypted before any data is sent
	TLSImplicit = "implicit" // encrypted from the first byte
	TLSNone     = "none"
)

// MailServer holds the settings of a connection of type smtp.
type MailServer struct {
	Host string
	Port uint32
	TLS  string
	From string // address of the sender
}

// MailServer reads the settings of a connection of type smtp. Its extra may
// contain "from_email", "tls" and, as in Airflow, "disable_ssl" and
// "disable_tls".
func (c *Connection) MailServer() (*MailServer, error) {
	s := &MailServer{Host: c.Host}
	if raw, ok := c.Extra["from_email"]; ok && json.Unmarshal(raw, &s.From) != nil {
		return nil, errors.New("extra.from_email must be a string")
	}
	if s.Host == "" || strings.ContainsAny(s.Host, "/?#@ ") || strings.Contains(s.Host, "://") {
		return nil, errors.New(`host is required: set the mail server, such as {"type": "smtp", "host": "smtp.example.com", "port": 587}`)
	}
	s.From = cmp.Or(s.From, c.Login)
	if !IsMailAddress(s.From) {
		return nil, errors.New(`extra.from_email is required: set the sender's address, such as {"extra": {"from_email": "windrow@example.com"}}`)
	}
	var err error
	s.Port, s.TLS, err = c.MailTransport()
	return s, err
}

// MailTransport returns the port of a mail server, which is never 0, and one of TLSStart,
// TLSImplicit and TLSNone.
func (c *Connection) MailTransport() (port uint32, mode string, err error) {
	var noSSL, noTLS bool
	for name, to := range map[string]any{"tls": &mode, "disable_ssl": &noSSL, "disable_tls": &noTLS} { // order: each has its own field
		if raw, ok := c.Extra[name]; ok && json.Unmarshal(raw, to) != nil {
			return 0, "", fmt.Errorf("extra.%s has the wrong type: tls must be a string, disable_ssl and disable_tls true or false", name)
		}
	}
	if mode == TLSRequire {
		mode = TLSVerify // it differs only in the check of the certificate
	}
	switch {
	case mode == TLSOff, mode == "" && noSSL && noTLS:
		mode = TLSNone
	case c.Port == 465 && (mode == "" && !noSSL || mode == TLSVerify):
		mode = TLSImplicit
	case mode == "", mode == TLSVerify:
		mode = TLSStart
	case mode != TLSStart && mode != TLSImplicit && mode != TLSNone:
		return 0, "", fmt.Errorf("extra.tls must be %s, %s, %s or %s", TLSVerify, TLSStart, TLSImplicit, TLSOff)
	}
	if c.Port != 0 {
		return c.Port, mode, nil
	}
	return map[string]uint32{TLSStart: 587, TLSImplicit: 465, TLSNone: 25}[mode], mode, nil
}
