// Package pydeps reads the settings and requirements of a Python project, and installs its packages for the sandbox.
// DESIGN.md explains how it chooses versions and wheels.
package pydeps
