// Package drivers runs the test suites of Python's drivers directly and through a connection, and compares
// the results. The suites are downloaded. They run only with make driver-suites.
package drivers
