package wire

import "slices"

// Types of connections that tasks can use, with the names that Airflow uses.
const (
	ConnectionHTTP     = "http"
	ConnectionPostgres = "postgres"
	ConnectionMySQL    = "mysql"
	ConnectionRedis    = "redis"
	ConnectionSMTP     = "smtp"
	ConnectionAWS      = "aws"
	ConnectionTCP      = "tcp"
)

// ConnectionType describes a type of connection that tasks can use.
type ConnectionType struct {
	Name        string
	Title       string   // for the web UI and the docs
	Description string   // replaces Title in the docs; Markdown
	Aliases     []string // other names of the type, which are also schemes of URLs
	TLSSchemes  []string // schemes of URLs that ask for TLS
	Ports       []uint32 // where such a system listens if the connection has no port; the first is the default
	SchemaTitle string   // what the field "schema" selects; empty if the type does not use it

	// DatabaseSystem is OpenTelemetry's name of the system, if it is a database. The cluster's health checks test these connections.
	DatabaseSystem string
	// DriverLogsIn is set if the task's driver sends credentials, which the server replaces with the real ones.
	DriverLogsIn bool
	// LoginSelectsDatabase is set if the driver names a database when it logs in, so that several connections can share an address.
	LoginSelectsDatabase bool
	// Pooled is set if a server keeps connections open between attempts, up to extra.pool_size.
	Pooled bool
	// NegotiatesTLS is set if the protocol can fall back to plain text, so that extra.tls can be "allow" or "prefer".
	NegotiatesTLS bool
	// VerifiesTLS is set if certificates are verified by default, whether the address is public or private.
	VerifiesTLS bool
}

// connectionTypes is the only list of the types. Those of the Python SDK, the web UI and the docs are generated from it.
// docs/design/recipes.md explains how to add one.
var connectionTypes = []ConnectionType{
	{
		Name: ConnectionHTTP, Title: "HTTP", Description: "HTTP APIs; the default", Aliases: []string{"https"},
		VerifiesTLS: true,
	},
	{
		Name: ConnectionPostgres, Title: "PostgreSQL", Aliases: []string{"postgresql"},
		Ports: []uint32{5432}, SchemaTitle: "Database", DatabaseSystem: "postgresql",
		DriverLogsIn: true, LoginSelectsDatabase: true, Pooled: true, NegotiatesTLS: true,
	},
	{
		Name: ConnectionMySQL, Title: "MySQL, MariaDB", Aliases: []string{"mariadb"},
		Ports: []uint32{3306}, SchemaTitle: "Database", DatabaseSystem: "mysql",
		DriverLogsIn: true, LoginSelectsDatabase: true, Pooled: true, NegotiatesTLS: true,
	},
	{
		Name: ConnectionRedis, Title: "Redis, Valkey", Aliases: []string{"valkey"}, TLSSchemes: []string{"rediss", "valkeys"},
		Ports: []uint32{6379}, SchemaTitle: "Database number", DatabaseSystem: "redis",
		DriverLogsIn: true, Pooled: true,
	},
	{
		Name: ConnectionSMTP, Title: "SMTP", Description: "mail servers, also for [webhooks that send mail](webhooks.md#email-notifications)",
		TLSSchemes: []string{"smtps"}, Ports: []uint32{587, 465, 25},
		DriverLogsIn: true, Pooled: true, VerifiesTLS: true,
	},
	{
		Name: ConnectionAWS, Title: "AWS, S3", Description: "AWS, and other systems with the API of S3",
		Aliases: []string{"s3"}, Ports: []uint32{443},
		DriverLogsIn: true, VerifiesTLS: true,
	},
	{
		Name: ConnectionTCP, Title: "TCP", Description: "any other system: the worker opens the connection, and your task logs in itself",
	},
}

// ConnectionTypes returns the types of connections that tasks can use.
func ConnectionTypes() []ConnectionType { return slices.Clone(connectionTypes) }

// ConnectionTypeOf works like FindConnectionType. For an unknown type, it returns one without any properties.
func ConnectionTypeOf(name string) ConnectionType {
	t, _ := FindConnectionType(name)
	return t
}

// DefaultPort returns the default port of a type of connection, or 0 if it has none.
func DefaultPort(name string) int {
	if ports := ConnectionTypeOf(name).Ports; len(ports) > 0 {
		return int(ports[0])
	}
	return 0
}

// FindConnectionType returns the type with a name or an alias, if tasks can use it.
func FindConnectionType(name string) (ConnectionType, bool) {
	i := slices.IndexFunc(connectionTypes, func(t ConnectionType) bool { return t.Name == name || slices.Contains(t.Aliases, name) })
	if i < 0 {
		return ConnectionType{}, false
	}
	return connectionTypes[i], true
}

// ConnectionTypeNames returns the names of the types in a sentence.
func ConnectionTypeNames() string {
	var names []string
	for _, t := range connectionTypes {
		names = append(names, t.Name)
	}
	return joinWords(names, "or")
}
