package wasi

import "github.com/windrow-dev/windrow/runtime/component/canon"

// exchangeOwner is the resource that can read a response. The exchange moves from the future to the response, its body and its trailers.
type exchangeOwner struct{ exchange *exchange }

func (o *exchangeOwner) move() exchangeOwner {
	next := *o
	o.exchange = nil
	return next
}

// Drop abandons the response, unless it has moved on.
func (o *exchangeOwner) Drop() {
	if o.exchange != nil {
		o.move().exchange.abandon()
	}
}

type futureResponse struct {
	canon.Resource `wit:"wasi:http/types#future-incoming-response"`
	exchangeOwner
}

func (f *futureResponse) ready(w *waitSet) bool { return f.exchange == nil || f.exchange.headReady(w) }

type incomingResponse struct {
	canon.Resource `wit:"wasi:http/types#incoming-response"`
	exchangeOwner
	status  uint16
	headers *fields
}

// Drop also releases the headers.
func (r *incomingResponse) Drop() {
	r.headers.Drop()
	r.exchangeOwner.Drop()
}

type incomingBody struct {
	canon.Resource `wit:"wasi:http/types#incoming-body"`
	exchangeOwner
	hasStream bool
}

type futureTrailers struct {
	canon.Resource `wit:"wasi:http/types#future-trailers"`
	exchangeOwner
}

func (f *futureTrailers) ready(w *waitSet) bool {
	return f.exchange == nil || f.exchange.trailersReady(w)
}

// polled is the answer of a future: none while it is pending, then its outcome, and Failed once that was taken.
type polled[T any] = canon.Option[canon.Result[canon.Result[T, *httpError], canon.Failed]]

func outcome[T any](value T, err *httpError) (p polled[T]) {
	p.IsSome, p.Value.Value = true, canon.Result[T, *httpError]{Value: value, Err: err}
	return p
}

func alreadyTaken[T any]() (p polled[T]) {
	p.IsSome, p.Value.Err = true, true
	return p
}

func (h *Host) addResponses(all canon.Functions) {
	all.Add(httpTypes+"[method]", canon.Functions{
		"future-incoming-response.subscribe": func(f *futureResponse) *pollable { return &pollable{event: f} },
		"future-incoming-response.get":       h.takeResponse,
		"incoming-response.status":           func(r *incomingResponse) uint16 { return r.status },
		"incoming-response.headers":          func(r *incomingResponse) *fields { return h.showFields(r.headers.list) },
		"incoming-response.consume":          (*incomingResponse).consume,
		"incoming-body.stream":               (*incomingBody).openStream,
		"future-trailers.subscribe":          func(f *futureTrailers) *pollable { return &pollable{event: f} },
		"future-trailers.get":                h.takeTrailers,
	})
	all[httpTypes+"[static]incoming-body.finish"] = func(body canon.Own[*incomingBody]) *futureTrailers {
		return &futureTrailers{exchangeOwner: body.Value.move()}
	}
}

func (h *Host) takeResponse(f *futureResponse) (pending polled[*incomingResponse]) {
	x := f.exchange
	switch {
	case x == nil:
		return alreadyTaken[*incomingResponse]()
	case !h.isReady(f):
		return pending
	case !x.response.hasHead():
		f.Drop()
		return outcome[*incomingResponse](nil, x.err)
	}
	return outcome(&incomingResponse{exchangeOwner: f.move(), status: x.response.status, headers: h.copyFields(x.response.headers)}, nil)
}

func (r *incomingResponse) consume() (*incomingBody, canon.Failed) {
	if r.exchange == nil {
		return nil, true
	}
	return &incomingBody{exchangeOwner: r.move()}, false
}

func (b *incomingBody) openStream() (*inputStream, canon.Failed) {
	if b.hasStream {
		return nil, true
	}
	b.hasStream = true
	return &inputStream{Resource: b.Child(), stream: stream{host: b.exchange.host}, source: b.exchange}, false
}

func (h *Host) takeTrailers(f *futureTrailers) (pending polled[canon.Option[*fields]]) {
	x := f.exchange
	switch {
	case x == nil:
		return alreadyTaken[canon.Option[*fields]]()
	case !h.isReady(f):
		return pending
	}
	defer f.Drop()
	if x.err != nil || x.response.trailers == nil {
		return outcome(none[*fields](), x.err)
	}
	return outcome(canon.Some(h.showFields(x.response.trailers)), nil)
}
