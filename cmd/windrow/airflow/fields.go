package airflow

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// connectionFields are the fields of a connection in Airflow's files.
type connectionFields struct {
	Type        string          `json:"conn_type"`
	URI         string          `json:"conn_uri"`
	Description string          `json:"description"`
	Host        string          `json:"host"`
	Login       string          `json:"login"`
	Password    *string         `json:"password"`
	Schema      string          `json:"schema"`
	Port        json.RawMessage `json:"port"`  // a number or a text
	Extra       json.RawMessage `json:"extra"` // an object, or a text with one
	ExtraObject json.RawMessage `json:"extra_dejson"`
}

func (f *connectionFields) settings() (wire.ConnectionSettings, error) {
	s := wire.ConnectionSettings{URI: f.URI, Type: f.Type, Description: f.Description, Host: f.Host, Login: f.Login, Password: f.Password, Schema: f.Schema}
	if port := strings.Trim(string(f.Port), `"`); port != "" && port != "null" {
		n, err := strconv.ParseUint(port, 10, 16)
		if err != nil {
			return s, errors.New("its port is not a number from 0 to 65535")
		}
		s.Port = uint32(n)
	}
	for _, raw := range []json.RawMessage{f.ExtraObject, f.Extra} {
		var text string
		if json.Unmarshal(raw, &text) == nil {
			raw = json.RawMessage(text)
		}
		raw = bytes.TrimSpace(raw)
		if len(raw) == 0 {
			continue
		}
		if err := json.Unmarshal(raw, &s.Extra); err != nil {
			return s, errors.New("its extra is not a JSON object")
		}
	}
	return s, nil
}

// sessionOptions are members of extra that Airflow does not send as headers.
var sessionOptions = []string{"timeout", "allow_redirects", "proxies", "proxy", "verify", "cert", "stream", "check_response", "max_redirects", "trust_env",
	"content-type", "user-agent"}

// readHeaders moves the members of extra to the headers, because Airflow sends them with each
// HTTP request that does not set them itself.
func readHeaders(s *wire.ConnectionSettings) {
	for name, value := range s.Extra {
		if slices.Contains(sessionOptions, strings.ToLower(name)) {
			continue
		}
		var text any
		if json.Unmarshal(value, &text) != nil {
			continue
		}
		switch text.(type) {
		case string, float64:
			if s.Headers == nil {
				s.Headers = map[string]string{}
			}
			s.Headers[name] = fmt.Sprint(text)
			delete(s.Extra, name)
		}
	}
	if len(s.Headers) > 0 {
		s.Extra["default_headers"] = json.RawMessage("true")
	}
}
