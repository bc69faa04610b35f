package redis

import (
	"bufio"
	"errors"
	"io"
	"math"
	"strconv"
)

const (
	// Arguments are streamed, so the limits of the server count.
	maxArgs = math.MaxInt32
	maxArg  = math.MaxInt32
	// maxLine limits lines: numbers, and commands in the format for people.
	maxLine = 4 << 10
	// maxHeld limits the arguments that a rule sees.
	maxHeld = 64 << 10
)

var errMalformed = errors.New("the command is not valid in the Redis protocol")

// readLine returns a line without its end. It is valid until the next call.
func readLine(r *bufio.Reader) ([]byte, error) {
	line, err := r.ReadSlice('\n')
	if err != nil || len(line) > maxLine {
		if err == nil || errors.Is(err, bufio.ErrBufferFull) {
			err = errMalformed
		}
		return nil, err
	}
	line = line[:len(line)-1]
	if n := len(line); n > 0 && line[n-1] == '\r' {
		line = line[:n-1]
	}
	return line, nil
}

// readNumber reads the line of a number after a sign, such as "$3".
func readNumber(r *bufio.Reader, sign byte, limit int) (int, error) {
	line, err := readLine(r)
	if err != nil {
		return 0, err
	}
	if len(line) < 2 || len(line) > 11 || line[0] != sign {
		return 0, errMalformed
	}
	n := 0
	for _, digit := range line[1:] {
		if digit < '0' || digit > '9' {
			return 0, errMalformed
		}
		n = n*10 + int(digit-'0')
	}
	if n > limit {
		return 0, errMalformed
	}
	return n, nil
}

// readArg reads an argument.
func readArg(r *bufio.Reader, limit int) ([]byte, error) {
	n, err := readNumber(r, '$', limit)
	if err != nil {
		return nil, err
	}
	arg := make([]byte, n+2)
	if _, err := io.ReadFull(r, arg); err != nil {
		return nil, err
	}
	if arg[n] != '\r' || arg[n+1] != '\n' {
		return nil, errMalformed
	}
	return arg[:n], nil
}

// appendNumber appends the line of a number.
func appendNumber(b []byte, sign byte, n int) []byte {
	return append(strconv.AppendInt(append(b, sign), int64(n), 10), '\r', '\n')
}

// appendArg appends an argument.
func appendArg[T string | []byte](b []byte, arg T) []byte {
	return append(append(appendNumber(b, '$', len(arg)), arg...), '\r', '\n')
}

// appendCommand appends a command.
func appendCommand[T string | []byte](b []byte, args ...T) []byte {
	b = appendNumber(b, '*', len(args))
	for _, arg := range args {
		b = appendArg(b, arg)
	}
	return b
}
