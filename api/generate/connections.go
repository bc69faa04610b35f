package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// connectionTable returns the table of docs/guides/connections.md.
func connectionTable() string {
	var b strings.Builder
	b.WriteString("| Type | Systems | Also accepted as type |\n| --- | --- | --- |\n")
	for _, t := range wire.ConnectionTypes() {
		fmt.Fprintf(&b, "| `%s` | %s | %s |\n", t.Name, cmp.Or(t.Description, t.Title), joinEach("`%s`", t.Aliases, ", "))
	}
	return b.String()
}

// pythonConnectionTypes returns the lists of connection types for the Python SDK.
func pythonConnectionTypes() string {
	var b strings.Builder
	var databases, withLogin []string
	b.WriteString("\nCONNECTION_TYPES_BY_SCHEME = {\n")
	for _, t := range wire.ConnectionTypes() {
		for _, scheme := range slices.Concat([]string{t.Name}, t.Aliases, t.TLSSchemes) {
			fmt.Fprintf(&b, "    %q: %q,\n", scheme, t.Name)
		}
		if t.DatabaseSystem != "" {
			databases = append(databases, t.Name)
		}
		if t.DriverLogsIn {
			withLogin = append(withLogin, t.Name)
		}
	}
	fmt.Fprintf(&b, "}\n\nDATABASE_TYPES = (%s)\n\n", joinEach("%q", databases, ", "))
	fmt.Fprintf(&b, "TYPES_WITH_LOGIN = (%s)\n", joinEach("%q", withLogin, ", "))
	b.WriteString(`"""The types of connections whose drivers send a password that the server replaces."""` + "\n")
	return b.String()
}

// uiConnectionTypes returns the table from which the web UI builds its forms.
func uiConnectionTypes() string {
	var b strings.Builder
	fmt.Fprintf(&b, "// %s\n\nexport const CONNECTION_TYPES = [\n", notice)
	for _, t := range wire.ConnectionTypes() {
		fmt.Fprintf(&b, "  {\n    name: '%s',\n    title: '%s',\n    schemaTitle: '%s',\n", t.Name, t.Title, t.SchemaTitle)
		fmt.Fprintf(&b, "    port: %d,\n    driverLogsIn: %t,\n", wire.DefaultPort(t.Name), t.DriverLogsIn)
		fmt.Fprintf(&b, "    negotiatesTLS: %t,\n    pooled: %t,\n  },\n", t.NegotiatesTLS, t.Pooled)
	}
	return b.String() + "];\n"
}
