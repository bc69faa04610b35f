package wire

import "encoding/json"

// Masked replaces secret text in responses. In a request, it keeps the stored
// secret.
const Masked = "***"

// VariableSettings is the body of PUT /v1/variables/{key}.
type VariableSettings struct {
	Value       json.RawMessage `json:"value"` // any JSON value, at most 64 KiB
	Description string          `json:"description,omitempty"`
}

// Variable is a value that every task in its namespace can read.
type Variable struct {
	Key         string          `json:"key"`
	Value       json.RawMessage `json:"value"`
	Description string          `json:"description,omitempty"`
	Version     uint32          `json:"version"`
	UpdatedAt   Time            `json:"updated_at,omitzero"`
}

// SecretSettings is the body of PUT /v1/secrets/{name}.
type SecretSettings struct {
	Value       string `json:"value"` // text of 1 byte to 64 KiB; responses never contain it
	Description string `json:"description,omitempty"`
	// Modules lists the modules whose code can read the value; "*" means all. If
	// it is omitted, the secret keeps its list. Without one, only connections and
	// webhooks can use the secret.
	Modules []string `json:"modules,omitzero"`
}

// Secret describes a secret without its value.
type Secret struct {
	Name        string   `json:"name"`
	Description string   `json:"description,omitempty"`
	Modules     []string `json:"modules,omitempty"` // whose code can read the value; "*" means all
	Version     uint32   `json:"version"`
	UpdatedAt   Time     `json:"updated_at,omitzero"`
}

// ConnectionSettings is the body of PUT /v1/connections/{name}: the address and
// credentials of an external system. Responses never contain its secrets. Texts
// can refer to a secret as ${secrets.NAME}.
type ConnectionSettings struct {
	// URI contains the address and the credentials as one URL, such as
	// postgresql://user:password@db.example.com:5432/shop?sslmode=require, also in
	// the forms that Airflow and SQLAlchemy use. Other fields take precedence.
	URI string `json:"uri,omitempty"`
	// Type is the type of the external system, such as postgres. The default is http.
	// Connections of unknown types are stored, but tasks cannot use them.
	Type        string `json:"type,omitempty"`
	Description string `json:"description,omitempty"`
	// BaseURL is the start of the URL of every request through an http
	// connection. The default is made of schema, host and port.
	BaseURL string `json:"base_url,omitempty"`
	Host    string `json:"host,omitempty"`
	Port    uint32 `json:"port,omitempty"`
	Schema  string `json:"schema,omitempty"` // http or https for type http, otherwise the name of a database
	Login   string `json:"login,omitempty"`
	// Password belongs to Login. If it is omitted, the connection keeps its
	// password; "" removes it.
	Password *string `json:"password,omitempty"`
	// Token is sent as "Authorization: Bearer TOKEN". If it is omitted, the
	// connection keeps its token; "" removes it.
	Token *string `json:"token,omitempty"`
	// Headers are added to every request. If they are omitted, the connection
	// keeps its headers; {} removes them.
	Headers map[string]string `json:"headers,omitzero"`
	// Extra contains any other settings, such as tls, ca, pool_size, region and
	// endpoint_url. Texts in it are stored as secrets, except a few such as region.
	Extra map[string]json.RawMessage `json:"extra,omitempty"`
	// Modules lists the modules that can use the connection. If it is empty,
	// all modules of the namespace can, if a task declares the connection as a
	// capability.
	Modules []string `json:"modules,omitempty"`
}

// Connection is a connection, as GET /v1/connections/{name} returns it. "***"
// replaces each secret.
type Connection struct {
	Name        string                     `json:"name"`
	Type        string                     `json:"type"`
	Description string                     `json:"description,omitempty"`
	BaseURL     string                     `json:"base_url,omitempty"`
	Host        string                     `json:"host,omitempty"`
	Port        uint32                     `json:"port,omitempty"`
	Schema      string                     `json:"schema,omitempty"`
	Login       string                     `json:"login,omitempty"`
	Password    string                     `json:"password,omitempty"`
	Token       string                     `json:"token,omitempty"`
	Headers     map[string]string          `json:"headers,omitempty"`
	Extra       map[string]json.RawMessage `json:"extra,omitempty"`
	Modules     []string                   `json:"modules,omitempty"`
	Version     uint32                     `json:"version"`
	UpdatedAt   Time                       `json:"updated_at,omitzero"`
}

// ConnectionTest is the result of a test, which connects to the external system
// and logs in.
type ConnectionTest struct {
	OK     bool    `json:"ok"`
	Error  string  `json:"error,omitempty"` // why the test failed, and what to do
	TookMS float64 `json:"took_ms"`
	// Worker is the node that has run the test. It is empty if none has.
	Worker string `json:"worker,omitempty"`
	// ServerVersion is the version that the external system reports, if it does.
	ServerVersion string `json:"server_version,omitempty"`
	TLS           bool   `json:"tls"` // whether the connection was encrypted
	// Warnings lists what tasks can do with the login, although they should not. Only the external system can prevent it.
	Warnings []Finding `json:"warnings,omitempty"`
}

// SecretsKeys lists the keys that encrypt the secrets of a cluster.
type SecretsKeys struct {
	Active string       `json:"active"` // id of the key that encrypts new secrets; empty if the servers have none
	Keys   []SecretsKey `json:"keys"`
	// Remaining is the number of secrets that other keys encrypt. After a rotation,
	// the leader encrypts them again with the active key. Secrets whose key no server
	// has do not count.
	Remaining int `json:"remaining"`
}

// SecretsKey is a key that encrypts secrets.
type SecretsKey struct {
	ID string `json:"id"`
	// Secrets is the number of secrets, connections and webhooks that the key
	// encrypts.
	Secrets int `json:"secrets"`
	// MissingOn lists the servers that lack the key or do not answer.
	MissingOn []string `json:"missing_on,omitempty"`
}
