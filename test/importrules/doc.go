// Package importrules tests the import rules: which package may import which,
// which packages may import a library, and which must be deterministic. It
// contains only tests. The rules are the tables in docs/design/packages.md.
package importrules
