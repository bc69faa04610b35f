package main

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"path"
	"slices"
	"strings"
	"time"

	"mvdan.cc/sh/v3/interp"
)

// Exit codes of curl.
const (
	curlNoConnection = 7
	curlFailed       = 22
	curlTimeout      = 28
)

// request has the options of curl.
type request struct {
	*process
	method, output, user, write                                                string
	data                                                                       []bodyPart
	deadline                                                                   time.Time
	headers                                                                    []string
	silent, showErrors, fail, include, headOnly, follow, toName, asQuery, json bool
}

// bodyPart is the value of an option such as --data.
type bodyPart struct{ option, text string }

// curl sends an HTTP request. The host of the URL is the name or the address of a connection,
// which adds the credentials.
func curl(p *process) error {
	r := &request{process: p}
	set := p.flags()
	set.StringVarP(&r.method, "request", "X", "", "")
	set.StringArrayVarP(&r.headers, "header", "H", nil, "")
	for option, short := range map[string]string{"data": "d", "data-binary": "", "data-raw": "", "data-urlencode": "", "json": ""} {
		set.FuncP(option, short, "", func(text string) error {
			r.data = append(r.data, bodyPart{option, text})
			r.json = r.json || option == "json"
			return nil
		})
	}
	set.StringVarP(&r.output, "output", "o", "", "")
	set.StringVarP(&r.user, "user", "u", "", "")
	set.StringVarP(&r.write, "write-out", "w", "", "")
	set.BoolVarP(&r.silent, "silent", "s", false, "")
	set.BoolVarP(&r.showErrors, "show-error", "S", false, "")
	set.BoolVarP(&r.fail, "fail", "f", false, "")
	set.BoolVarP(&r.include, "include", "i", false, "")
	set.BoolVarP(&r.headOnly, "head", "I", false, "")
	set.BoolVarP(&r.follow, "location", "L", false, "")
	set.BoolVarP(&r.toName, "remote-name", "O", false, "")
	set.BoolVarP(&r.asQuery, "get", "G", false, "")
	address := set.String("url", "", "")
	limit := set.Float64P("max-time", "m", 0, "")
	_ = set.Int("connect-timeout", 0, "") // the server connects, with its own limit
	if err := p.parse(set); err != nil {
		return err
	}
	if strings.Contains(r.writeOut(0, 0), "%{") {
		return fmt.Errorf("%w: a variable in %s", errUsage, r.write)
	}
	if *limit > 0 {
		r.deadline = time.Now().Add(time.Duration(*limit * float64(time.Second)))
	}
	if *address != "" {
		p.args = append(p.args, *address)
	}
	if len(p.args) != 1 {
		return fmt.Errorf("%w: pass one URL", errUsage)
	}
	return r.send(p.args[0])
}

// mostRedirects is how many redirects curl -L follows.
const mostRedirects = 10

func (r *request) send(address string) error {
	if !strings.Contains(address, "://") {
		address = "http://" + address
	}
	for range mostRedirects {
		out, err := r.build(address)
		if err != nil {
			return err
		}
		response, err := r.exchange(out)
		if err != nil {
			if !r.silent || r.showErrors {
				fmt.Fprintln(r.Stderr, "curl:", err)
			}
			fmt.Fprint(r.Stdout, r.writeOut(0, 0))
			if errors.Is(err, os.ErrDeadlineExceeded) {
				return interp.ExitStatus(curlTimeout)
			}
			return interp.ExitStatus(curlNoConnection)
		}
		next := response.Header.Get("Location")
		if r.follow && next != "" && response.StatusCode/100 == 3 {
			to, err := out.URL.Parse(next)
			if err != nil {
				return err
			}
			r.redirect(response.StatusCode, out.URL, to)
			address = to.String()
			_ = response.Body.Close()
			continue
		}
		err = r.receive(response, address)
		return errors.Join(err, response.Body.Close())
	}
	return errors.New("too many redirects")
}

// build creates the request.
func (r *request) build(address string) (*http.Request, error) {
	body, err := r.body()
	if err != nil {
		return nil, err
	}
	method := cmp.Or(r.method, "GET")
	if body != nil && r.method == "" && !r.asQuery {
		method = "POST"
	}
	if r.headOnly {
		method = "HEAD"
	}
	if r.asQuery && body != nil {
		mark := "?"
		if strings.Contains(address, "?") {
			mark = "&"
		}
		address, body = address+mark+string(body), nil
	}
	out, err := http.NewRequestWithContext(r.ctx, method, address, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	out.Header.Set("User-Agent", "curl")
	out.Header.Set("Accept", "*/*")
	if body != nil {
		out.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	if r.json {
		out.Header.Set("Content-Type", "application/json")
		out.Header.Set("Accept", "application/json")
	}
	for _, line := range r.headers {
		name, value, _ := strings.Cut(line, ":")
		out.Header.Set(name, strings.TrimSpace(value))
	}
	if r.user != "" {
		out.Header.Set("Authorization", "Basic "+base64.StdEncoding.EncodeToString([]byte(r.user)))
	}
	out.Close = true
	return out, nil
}

// body joins the data with &.
func (r *request) body() ([]byte, error) {
	if r.data == nil {
		return nil, nil
	}
	var parts []string
	for _, part := range r.data {
		text, err := r.encode(part)
		if err != nil {
			return nil, err
		}
		parts = append(parts, text)
	}
	return []byte(strings.Join(parts, "&")), nil
}

// encode returns a part of the body. The value @FILE is the content of a file.
func (r *request) encode(part bodyPart) (string, error) {
	if part.option == "data-urlencode" {
		name, value, hasName := strings.Cut(part.text, "=")
		switch {
		case hasName:
			return strings.TrimPrefix(name+"=", "=") + url.QueryEscape(value), nil
		case strings.Contains(part.text, "@"):
			return "", fmt.Errorf("%w: --data-urlencode with a file", errUsage)
		}
		return url.QueryEscape(part.text), nil
	}
	name, isFile := strings.CutPrefix(part.text, "@")
	if !isFile || part.option == "data-raw" {
		return part.text, nil
	}
	content, err := r.read(name)
	if part.option == "data" {
		return strings.NewReplacer("\r", "", "\n", "").Replace(string(content)), err
	}
	return string(content), err
}

// redirect removes what curl does not send again: the body of a POST, and the credentials if the host changes.
func (r *request) redirect(status int, from, to *url.URL) {
	if status < http.StatusTemporaryRedirect || r.asQuery {
		r.data = nil
	}
	if from.Host != to.Host {
		r.user = ""
		r.headers = slices.DeleteFunc(r.headers, func(line string) bool {
			name, _, _ := strings.Cut(strings.ToLower(line), ":")
			return name == "authorization" || name == "cookie"
		})
	}
}

// exchange sends a request over a new stream. The host does TLS.
func (r *request) exchange(out *http.Request) (*http.Response, error) {
	port := cmp.Or(out.URL.Port(), map[string]string{"https": "443"}[out.URL.Scheme], "80")
	conn, err := r.script.dial(r.ctx, "tcp", net.JoinHostPort(out.URL.Hostname(), port))
	if err != nil {
		return nil, err
	}
	if err := errors.Join(conn.SetDeadline(r.deadline), out.Write(conn)); err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	response, err := http.ReadResponse(bufio.NewReader(conn), out)
	if err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	response.Body = &streamed{response.Body, conn}
	return response, nil
}

// streamed is a body that also closes its stream.
type streamed struct {
	io.ReadCloser
	stream io.Closer
}

// Close implements io.Closer.
func (s *streamed) Close() error { return errors.Join(s.ReadCloser.Close(), s.stream.Close()) }

// receive writes the response to stdout or to a file.
func (r *request) receive(response *http.Response, address string) error {
	if r.fail && response.StatusCode >= http.StatusBadRequest {
		if !r.silent || r.showErrors {
			fmt.Fprintf(r.Stderr, "curl: the requested URL returned error: %d\n", response.StatusCode)
		}
		fmt.Fprint(r.Stdout, r.writeOut(response.StatusCode, 0))
		return interp.ExitStatus(curlFailed)
	}
	out := r.Stdout
	if r.toName {
		r.output = path.Base(strings.SplitN(address, "?", 2)[0])
	}
	if r.output == "/dev/null" {
		out = io.Discard
	} else if r.output != "" && r.output != "-" {
		file, err := os.Create(r.use(accessReplace, r.output))
		if err != nil {
			return err
		}
		defer file.Close()
		out = file
	}
	if r.include || r.headOnly {
		fmt.Fprintf(out, "%s %s\r\n", response.Proto, response.Status)
		if err := response.Header.Write(out); err != nil {
			return err
		}
		fmt.Fprint(out, "\r\n")
	}
	n, err := io.Copy(out, response.Body)
	fmt.Fprint(r.Stdout, r.writeOut(response.StatusCode, n))
	return err
}

// writeOut returns the text of the option -w.
func (r *request) writeOut(status int, size int64) string {
	code := fmt.Sprintf("%03d", status)
	return strings.NewReplacer("%{http_code}", code, "%{response_code}", code, "%{size_download}", fmt.Sprint(size), `\n`, "\n", `\t`, "\t").Replace(r.write)
}
