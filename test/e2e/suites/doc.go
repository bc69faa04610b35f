// Package suites runs other projects' test suites in the sandboxes of a node: those of Python, of its common packages, and of its drivers.
// The suites are downloaded. They run only with make package-suites and make driver-suites.
package suites
