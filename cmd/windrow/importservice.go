package main

import (
	"cmp"
	"net"
	"net/url"
	"strings"
)

// projectService is a database or another system to which the code of a project connects.
type projectService struct {
	Type     string `json:"type,omitempty"` // as for connections, or "" if the code does not say it
	Host     string `json:"host,omitempty"`
	Port     string `json:"port,omitempty"`
	Login    string `json:"login,omitempty"`
	Database string `json:"database,omitempty"`
	Place    string `json:"place"` // file and line
	// Variable is the environment variable with the address, if the code has none.
	Variable string `json:"variable,omitempty"`
	// Scheme is http for systems without TLS, or "" for the usual scheme of the type.
	Scheme string `json:"scheme,omitempty"`
}

// connections returns the commands that create the connections of a project, each with the place
// that needs it.
func (r *projectReport) connections() (lines []string) {
	taken := map[string]bool{}
	for i := range r.Services {
		s := &r.Services[i]
		name := s.name()
		if taken[name] && s.Database != "" {
			name += "-" + s.Database
		}
		taken[name] = true
		place := "  for " + s.Place
		if s.Host == "" && s.Variable != "" {
			place += ", with the host in " + s.Variable + ": set that variable in pyproject.toml, under [tool.windrow.env]"
		}
		lines = append(lines, "windrow connection put "+name+" "+s.url(), place)
	}
	for _, name := range r.Connections {
		address := "URL"
		if name == "aws" { // for Django's storages and mail
			address = "--type aws --login ACCESS_KEY --ask-password"
		}
		lines = append(lines, "windrow connection put "+name+" "+address)
	}
	return lines
}

// name returns a name for the connection. The tasks use the host, so it can be anything.
func (s *projectService) name() string {
	label, _, _ := strings.Cut(s.Host, ".")
	switch {
	case label != "" && net.ParseIP(s.Host) == nil:
		return label
	case s.Type == "redis":
		return s.Type
	}
	return cmp.Or(s.Database, strings.ToLower(s.Variable), s.Type)
}

// schemes has the schemes of URLs that differ from the type of the connection.
var schemes = map[string]string{"postgres": "postgresql", "http": "https"}

// url returns the URL of the connection, and a flag that asks for the password, which the report
// does not contain.
func (s *projectService) url() string {
	if s.Host == "" {
		return "URL"
	}
	u := url.URL{Scheme: cmp.Or(s.Scheme, schemes[s.Type], s.Type), Host: s.Host}
	if s.Port != "" {
		u.Host = net.JoinHostPort(s.Host, s.Port)
	}
	if s.Database != "" {
		u.Path = "/" + s.Database
	}
	if s.Login == "" {
		return u.String()
	}
	u.User = url.User(s.Login)
	return u.String() + " --ask-password"
}
