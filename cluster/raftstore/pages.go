package raftstore

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"os"

	"go.etcd.io/bbolt"
)

// bbolt trusts the pages of its B+tree. A damaged length or page number crashes the process in a goroutine
// where we cannot recover, and a damaged count hides entries. Its own check has the same weaknesses. So we
// read the tree once before bbolt does. This file changes nothing, and Log verifies the content of entries.

// Layout of bbolt's pages. A page has a header, a table of elements, and then their keys and values without gaps.
const (
	pageHeaderSize   = 16 // id (8 bytes), type (2), number of elements (2), number of further pages (4)
	elementSize      = 16 // in a branch: offset (4), key size (4), child (8); in a leaf: flags, offset, key size, value size (4 each)
	bucketHeaderSize = 16 // root page (8), sequence (8); if the root is 0, the only page follows
	branchPage       = 1
	leafPage         = 2
	bucketFlag       = 1
)

// element is a key with its value, or in a branch with its child.
type element struct {
	key, value []byte
	flags      uint32
	child      uint64
}

// treeCheck reads the pages of a file.
type treeCheck struct {
	file      *os.File
	pageSize  uint64
	visited   []bool // by page
	buckets   int
	lastIndex uint64
}

// checkFile returns an error unless the tree of a file is intact, with a valid term and vote and consecutive entries.
func checkFile(path string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	db, err := bbolt.Open(path, 0, &bbolt.Options{ReadOnly: true, Timeout: lockTimeout}) // reads only the meta pages, which have checksums
	if err != nil {
		return err
	}
	err = db.View(func(tx *bbolt.Tx) error {
		c := &treeCheck{file: file, pageSize: uint64(db.Info().PageSize)}
		c.visited = make([]bool, uint64(tx.Size())/c.pageSize)
		if err := c.walk(uint64(tx.Cursor().Bucket().Root()), nil, c.checkBucket); err != nil {
			return err
		}
		if c.buckets != 2 {
			return fmt.Errorf("%w: a bucket is missing", ErrDamaged)
		}
		return nil
	})
	return errors.Join(err, db.Close())
}

func (c *treeCheck) checkBucket(e element) error {
	check := map[string]func(element) error{"conf": checkValue, "logs": c.checkEntry}[string(e.key)]
	if check == nil || e.flags != bucketFlag || len(e.value) < bucketHeaderSize {
		return fmt.Errorf("%w: %.40q is not one of its buckets", ErrDamaged, e.key)
	}
	c.buckets++
	root, inline := binary.NativeEndian.Uint64(e.value), e.value[bucketHeaderSize:]
	if len(inline) == 0 {
		return c.walk(root, nil, check)
	}
	elements, size := parsePage(inline)
	if root != 0 || size != uint64(len(inline)) || binary.NativeEndian.Uint64(inline) != 0 {
		return fmt.Errorf("%w: bucket %q is not valid", ErrDamaged, e.key)
	}
	return c.visit(elements, check)
}

func checkValue(e element) error {
	if e.flags != 0 {
		return fmt.Errorf("%w: %.40q is not a value", ErrDamaged, e.key)
	}
	_, err := verifyValue(e.key, e.value)
	return err
}

func (c *treeCheck) checkEntry(e element) error {
	isEntry := e.flags == 0 && len(e.key) == 8
	if !isEntry || c.lastIndex != 0 && binary.BigEndian.Uint64(e.key) != c.lastIndex+1 {
		return fmt.Errorf("%w: the entry after %d is missing", ErrDamaged, c.lastIndex)
	}
	c.lastIndex = binary.BigEndian.Uint64(e.key)
	return nil
}

// walk calls check for all values below a page. firstKey is the key under which its parent lists it, or nil for a root.
func (c *treeCheck) walk(id uint64, firstKey []byte, check func(element) error) error {
	page, err := c.read(id)
	if err != nil {
		return fmt.Errorf("%w: page %d: %w", ErrDamaged, id, err)
	}
	elements, _ := parsePage(page)
	if len(elements) == 0 || firstKey != nil && !bytes.Equal(elements[0].key, firstKey) {
		return fmt.Errorf("%w: page %d is not valid", ErrDamaged, id)
	}
	return c.visit(elements, check)
}

func (c *treeCheck) visit(elements []element, check func(element) error) (err error) {
	for _, e := range elements {
		if e.value == nil {
			err = c.walk(e.child, e.key, check)
		} else {
			err = check(e)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// read returns a page together with those on which it continues. Each page can be read only once, so a walk ends.
func (c *treeCheck) read(id uint64) ([]byte, error) {
	var header [pageHeaderSize]byte
	if _, err := c.file.ReadAt(header[:], int64(id*c.pageSize)); err != nil {
		return nil, err
	}
	if binary.NativeEndian.Uint64(header[:]) != id {
		return nil, errors.New("it has another number")
	}
	pages := 1 + uint64(binary.NativeEndian.Uint32(header[12:]))
	for i := range pages {
		if id+i >= uint64(len(c.visited)) || c.visited[id+i] {
			return nil, errors.New("it overlaps another page or the end of the file")
		}
		c.visited[id+i] = true
	}
	page := make([]byte, pages*c.pageSize)
	_, err := c.file.ReadAt(page, int64(id*c.pageSize))
	return page, err
}

// parsePage returns the elements of a page and the number of bytes in use, or nothing if it is not valid.
// Each key must begin where the data before it ends. That reveals wrong counts as well as wrong sizes.
func parsePage(page []byte) (elements []element, end uint64) {
	if len(page) < pageHeaderSize {
		return nil, 0
	}
	word := func(at uint64) uint64 { return uint64(binary.NativeEndian.Uint32(page[at:])) }
	kind, count := binary.NativeEndian.Uint16(page[8:]), uint64(binary.NativeEndian.Uint16(page[10:]))
	end = pageHeaderSize + count*elementSize
	if end > uint64(len(page)) || kind != leafPage && (kind != branchPage || count == 0) {
		return nil, 0
	}
	for i := range count {
		at := pageHeaderSize + i*elementSize
		offset, keySize, valueSize := word(at), word(at+4), uint64(0)
		if kind == leafPage {
			offset, keySize, valueSize = word(at+4), word(at+8), word(at+12)
		}
		if at+offset != end || end+keySize+valueSize > uint64(len(page)) {
			return nil, 0
		}
		e := element{key: page[end:][:keySize]}
		if kind == leafPage {
			e.flags, e.value = uint32(word(at)), page[end+keySize:][:valueSize]
		} else {
			e.child = binary.NativeEndian.Uint64(page[at+8:])
		}
		elements = append(elements, e)
		end += keySize + valueSize
	}
	return elements, end
}
