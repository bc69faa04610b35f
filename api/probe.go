package api

import (
	"bytes"
	"cmp"
	"fmt"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// live answers that the process runs.
func (s *Server) live(req *endpoint.Request) error { return req.HTTP.SendString("ok\n") }

// ready reports whether the node can serve requests.
func (s *Server) ready(req *endpoint.Request) error {
	if err := s.backends.Probes.Ready(); err != nil {
		return refusal.New(wire.CodeBusy, "the node is not ready: %v", err)
	}
	if why := cmp.Or(s.backends.Probes.LowDisk(), s.backends.Probes.LowMemory()); why != "" {
		return req.HTTP.SendString("ok, but new work is refused: " + why + "\n")
	}
	return req.HTTP.SendString("ok\n")
}

// metrics returns the metrics for Prometheus.
func (s *Server) metrics(req *endpoint.Request) error {
	var b bytes.Buffer
	if err := s.backends.Probes.WriteMetrics(&b); err != nil {
		return fmt.Errorf("write metrics: %w", err)
	}
	req.HTTP.Response().Header.SetContentType(endpoint.TypeMetrics)
	req.HTTP.Response().SetBodyRaw(b.Bytes())
	return nil
}

// page returns the web UI, or a text if there is none.
func (s *Server) page(req *endpoint.Request) error {
	if s.cfg.Page != nil {
		return s.cfg.Page(req.HTTP)
	}
	return req.HTTP.SendString("Windrow is running. For the API, see GET /docs, or start with GET /v1/cluster.\n")
}
