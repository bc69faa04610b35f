package main

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path"
	"strings"

	"mvdan.cc/sh/v3/interp"
)

// Exit codes of curl.
const (
	curlNoConnection = 7
	curlFailed       = 22
)

// request has the options of curl.
type request struct {
	*process
	method, output, user, write                                                string
	headers, data, raw, encoded                                                []string
	silent, showErrors, fail, include, headOnly, follow, toName, asQuery, json bool
}

// curl sends an HTTP request. The host of the URL is the name or the address of a connection,
// which adds the credentials.
func curl(p *process) error {
	r := &request{process: p}
	set := p.flags()
	set.StringVarP(&r.method, "request", "X", "", "")
	set.StringArrayVarP(&r.headers, "header", "H", nil, "")
	set.StringArrayVarP(&r.data, "data", "d", nil, "")
	set.StringArrayVar(&r.data, "data-binary", nil, "")
	set.StringArrayVar(&r.raw, "data-raw", nil, "")
	set.StringArrayVar(&r.encoded, "data-urlencode", nil, "")
	jsonBody := set.String("json", "", "")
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
	_ = set.IntP("max-time", "m", 0, "") // the task has a limit
	_ = set.Int("connect-timeout", 0, "")
	if err := p.parse(set); err != nil {
		return err
	}
	if *jsonBody != "" {
		r.data, r.json = append(r.data, *jsonBody), true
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
			return interp.ExitStatus(curlNoConnection)
		}
		next := response.Header.Get("Location")
		if r.follow && next != "" && response.StatusCode/100 == 3 {
			to, err := out.URL.Parse(next)
			if err != nil {
				return err
			}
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

// body joins the data with &. The value @FILE is the content of a file.
func (r *request) body() ([]byte, error) {
	parts := r.raw
	for _, text := range r.data {
		if name, isFile := strings.CutPrefix(text, "@"); isFile {
			content, err := r.read(name)
			if err != nil {
				return nil, err
			}
			text = string(content)
		}
		parts = append(parts, text)
	}
	for _, text := range r.encoded {
		name, value, ok := strings.Cut(text, "=")
		if !ok {
			name, value = "", text
		}
		text = url.QueryEscape(value)
		if name != "" {
			text = name + "=" + text
		}
		parts = append(parts, text)
	}
	if parts == nil {
		return nil, nil
	}
	return []byte(strings.Join(parts, "&")), nil
}

// exchange sends a request over a new stream. The host does TLS.
func (r *request) exchange(out *http.Request) (*http.Response, error) {
	conn, err := r.script.dial(r.ctx, "tcp", out.URL.Hostname())
	if err != nil {
		return nil, err
	}
	if err := out.Write(conn); err != nil {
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
	if r.write != "" {
		text := strings.NewReplacer("%{http_code}", fmt.Sprint(response.StatusCode), "%{response_code}", fmt.Sprint(response.StatusCode),
			"%{size_download}", fmt.Sprint(n), `\n`, "\n").Replace(r.write)
		fmt.Fprint(r.Stdout, text)
	}
	return err
}
