// Package schema checks values against JSON Schemas: the arguments of a task
// against the schema of its module, and the parameters of a run against the
// schema of its workflow. It also adds the defaults of the latter.
//
// Users write both the schemas and the values. Therefore the package limits the
// cost of a check, and it never loads a schema from elsewhere.
package schema
