// Package formats tests that no format changes unnoticed.
//
// The files in testdata describe everything that outlives a process or passes between programs of different versions:
// commands, stored records, messages between nodes, the HTTP API and the guest ABI. The tests derive the same descriptions
// from the source code, and compare them with the files.
//
// A description is the format's version, followed by one fact per line. A change is compatible if every fact still holds.
// The binary formats are stricter: an older server stops at a command or field that it does not know, so they cannot
// gain facts without a new version either.
package formats
