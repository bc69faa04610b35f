package raftstore

import (
	"errors"
	"testing"

	"github.com/hashicorp/raft"
)

func TestChecksum(t *testing.T) {
	l := raft.Log{Index: 7, Term: 3, Type: raft.LogCommand, Data: []byte("abc")}
	if err := verify(&l); !errors.Is(err, ErrDamaged) {
		t.Errorf("an entry without a checksum: %v", err)
	}
	if err := sign(&l); err != nil {
		t.Fatal(err)
	}
	for name, hurt := range map[string]func(*raft.Log){
		"index": func(l *raft.Log) { l.Index++ }, "term": func(l *raft.Log) { l.Term++ }, "type": func(l *raft.Log) { l.Type++ },
		"data": func(l *raft.Log) { l.Data = []byte("abd") }, "sum": func(l *raft.Log) { l.Extensions = []byte{1, 2, 3, 4} },
		"length": func(l *raft.Log) { l.Extensions = l.Extensions[:3] },
	} {
		other := l
		hurt(&other)
		if err := verify(&other); !errors.Is(err, ErrDamaged) {
			t.Errorf("%s changed: %v", name, err)
		}
		if err := sign(&other); !errors.Is(err, ErrDamaged) {
			t.Errorf("%s changed on its way: %v", name, err)
		}
	}
	if err := sign(&l); err != nil {
		t.Errorf("unchanged: %v", err)
	}
}

// undecodable is a log whose entries have damaged lengths.
type undecodable struct{ raft.LogStore }

func (undecodable) GetLog(uint64, *raft.Log) error { return errors.New("short buffer") }

func TestNewLog_reportsUndecodableEntriesAsDamage(t *testing.T) {
	disk := raft.NewInmemStore()
	if err := disk.StoreLog(&raft.Log{Index: 1}); err != nil {
		t.Fatal(err)
	}
	if _, err := NewLog(undecodable{disk}, 1, 1); !errors.Is(err, ErrDamaged) {
		t.Errorf("got %v", err)
	}
}
