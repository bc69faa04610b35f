package api

import (
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"log/slog"
	"regexp"
	"runtime/debug"
	"strconv"
	"strings"

	"github.com/gofiber/fiber/v2"
	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// placeURL matches the URL of a place in the web UI that lacks its "#".
var placeURL = regexp.MustCompile(`^/(home|workflows|runs|assets|tasks|calendar|capacity|code|settings)([/?][!-~]*)?$`)

// fail is Fiber's error handler. It answers all errors of all routes.
func (s *Server) fail(c *fiber.Ctx, err error) error {
	p := endpoint.ProblemOf(err)
	if p.Status == fiber.StatusNotFound && strings.Contains(c.Get(fiber.HeaderAccept), "text/html") && placeURL.MatchString(c.OriginalURL()) {
		return c.Redirect("./" + strings.Repeat("../", strings.Count(c.Path(), "/")-1) + "#" + c.OriginalURL()) // relative, because a proxy can add a prefix
	}
	if p.Code == wire.CodeNoRoute && !strings.HasPrefix(c.Path(), "/v1/") {
		p.Detail += ". The paths of the API start with /v1/"
	}
	if p.Code == wire.CodeInternal {
		p.Incident = s.incident(c.Method(), c.Path(), err)
		p.Detail = "internal error: the node's log has the cause; search it for this incident"
	}
	c.Context().Response.ResetBody()
	if p.Status == fiber.StatusUnauthorized {
		c.Set(fiber.HeaderWWWAuthenticate, `Bearer realm="windrow"`)
	}
	if p.Status == fiber.StatusServiceUnavailable {
		c.Set(fiber.HeaderRetryAfter, "1")
	}
	body, merr := json.Marshal(p)
	if merr != nil {
		return fmt.Errorf("write problem: %w", merr)
	}
	s.service.SetIndex(c, 0)
	c.Status(p.Status)
	c.Response().Header.SetContentType(wire.TypeProblem)
	return c.Send(body)
}

// incident logs an internal error and returns the id that the client receives
// instead of the details.
func (s *Server) incident(method, path string, err error) string {
	var b [8]byte
	_, _ = rand.Read(b[:]) // never fails
	id := hex.EncodeToString(b[:])
	s.log.Error("request failed", slog.String("incident", id), slog.String("method", method),
		slog.String("path", strconv.Quote(path)), slog.Any("error", err))
	return id
}

// crash is the error for a panic in a handler.
type crash struct {
	value any
	stack []byte
}

func (c *crash) Error() string { return fmt.Sprintf("panic: %v\n%s", c.value, c.stack) }

// catch converts a panic to an internal error. Use it with defer.
func catch(err *error) {
	if v := recover(); v != nil {
		*err = &crash{value: v, stack: debug.Stack()}
	}
}
