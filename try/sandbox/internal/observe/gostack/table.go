package gostack

import (
	"bytes"
	"encoding/binary"
	"sort"
)

// table is the line table that the Go runtime uses for its own tracebacks. debug/gosym reads it too, but not its
// inlined calls. Each pc is an offset in the text.
//
// See: https://go.dev/src/runtime/symtab.go and symtabinl.go
type table struct {
	names, units, files, values, functions []byte             // funcnametab, cutab, filetab, pctab and pclntable
	count                                  int                // of the functions
	calls                                  map[uint64][]Frame // caches callsAt
}

// Offsets in runtime._func, and the indexes in its two lists.
const (
	funcName, funcFiles, funcLines, funcPCDataCount, funcUnit, funcLists = 4, 20, 24, 28, 32, 44
	pcDataInlineIndex, funcDataInlineTree                                = 2, 3
)

// Offsets in runtime.inlinedCall, and its size.
const inlinedName, inlinedParentPC, inlinedBytes = 4, 8, 16

type function struct {
	start, end uint64
	record     []byte // starts with its runtime._func
}

func (f function) contains(pc uint64) bool { return f.start <= pc && pc < f.end }

func (f function) field(offset int) int { return uint32At(f.record, offset) }

// The next three functions return zero values for an offset that is out of range.

func from(data []byte, offset int) []byte {
	if offset < 0 || offset > len(data) {
		return nil
	}
	return data[offset:]
}

func uint32At(data []byte, offset int) int {
	if data = from(data, offset); len(data) < 4 {
		return 0
	}
	return int(binary.LittleEndian.Uint32(data))
}

func stringAt(data []byte, offset int) string {
	text, _, _ := bytes.Cut(from(data, offset), []byte{0})
	return string(text)
}

// function reads the index at the start of t.functions, which has pairs of a pc and the offset of a record.
func (t *table) function(i int) function {
	at := func(offset int) int { return uint32At(t.functions, 8*i+offset) }
	return function{start: uint64(at(0)), end: uint64(at(8)), record: from(t.functions, at(4))}
}

func (t *table) nameOf(f function) string { return stringAt(t.names, f.field(funcName)) }

// named returns an empty function if there is none of that name.
func (t *table) named(name string) function {
	for i := range t.count {
		if f := t.function(i); t.nameOf(f) == name {
			return f
		}
	}
	return function{}
}

// valueAt decodes the pc-value table that a field of f refers to. It returns -1 if there is no value.
func (t *table) valueAt(f function, field int, pc uint64) int {
	if f.field(field) == 0 {
		return -1
	}
	deltas := bytes.NewReader(from(t.values, f.field(field)))
	value := int64(-1)
	for end := f.start; end <= pc; {
		change, _ := binary.ReadVarint(deltas)
		length, err := binary.ReadUvarint(deltas)
		if isOver := change == 0 && end > f.start; isOver || err != nil {
			return -1
		}
		value, end = value+change, end+length
	}
	return int(value)
}

func (t *table) fileAt(f function, pc uint64) string {
	index := t.valueAt(f, funcFiles, pc)
	if index < 0 {
		return ""
	}
	return stringAt(t.files, uint32At(t.units, 4*(f.field(funcUnit)+index)))
}

// callsAt returns the inlined functions at pc, innermost first, and then the function that contains them. Names and
// paths are as the compiler has recorded them. It returns nil if pc is not in Go code.
func (t *table) callsAt(pc uint64, m memory, funcData uint64) []Frame {
	if calls, isKnown := t.calls[pc]; isKnown {
		return calls
	}
	f := t.function(sort.Search(t.count-1, func(i int) bool { return t.function(i).end > pc }))
	var calls []Frame
	for at := pc; f.contains(at) && len(calls) < framesMax; {
		call := Frame{Function: t.nameOf(f), File: t.fileAt(f, at), Line: t.valueAt(f, funcLines, at)}
		index := -1
		if f.field(funcPCDataCount) > pcDataInlineIndex {
			index = t.valueAt(f, funcLists+4*pcDataInlineIndex, at)
		}
		if index < 0 {
			t.calls[pc] = append(calls, call)
			break
		}
		tree := f.field(funcLists + 4*(f.field(funcPCDataCount)+funcDataInlineTree))
		inlined := m.bytes(funcData+uint64(tree+index*inlinedBytes), inlinedBytes)
		call.Function = stringAt(t.names, uint32At(inlined, inlinedName))
		calls = append(calls, call)
		at = f.start + uint64(uint32At(inlined, inlinedParentPC))
	}
	return t.calls[pc]
}
