package api

import (
	"github.com/gofiber/fiber/v2"

	"github.com/windrow-dev/windrow/api/endpoint"
)

// The tests that need a node are in package api_test, because the node imports this package.

func (s *Server) App() *fiber.App { return s.app }

func (s *Server) Connections() (open, closed int) { return s.conns.Counts() }

// EndWaits is the first step of Shutdown.
func (s *Server) EndWaits() { s.stop() }

func Endpoints() []endpoint.Endpoint { return (&Server{}).endpoints() }

var EncodingOf = encodingOf
