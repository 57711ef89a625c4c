package gostack

import (
	"encoding/binary"
	"fmt"
	"os"

	"golang.org/x/sys/unix"
)

const wordBytes = 8

// memory is that of the process with this ID. Addresses that cannot be read hold zeros.
type memory int

// bytes returns nil if size is beyond that of any table.
func (m memory) bytes(address, size uint64) []byte {
	if size == 0 || size > 1<<29 {
		return nil
	}
	data := make([]byte, size)
	unix.ProcessVMReadv(int(m), []unix.Iovec{{Base: &data[0], Len: size}}, []unix.RemoteIovec{{Base: uintptr(address), Len: len(data)}}, 0)
	return data
}

func (m memory) words(address uint64, count int) []uint64 {
	return wordsIn(m.bytes(address, uint64(count)*wordBytes))
}

// word returns a word of the structure at address.
func (m memory) word(address, index uint64) uint64 { return m.words(address+index*wordBytes, 1)[0] }

// hasString reports whether the structure at address has this string, starting at a word.
func (m memory) hasString(address, index uint64, text string) bool {
	header := m.words(address+index*wordBytes, 2)
	return header[1] == uint64(len(text)) && string(m.bytes(header[0], header[1])) == text
}

func wordsIn(data []byte) []uint64 {
	words := make([]uint64, len(data)/wordBytes)
	for i := range words {
		words[i] = binary.LittleEndian.Uint64(data[i*wordBytes:])
	}
	return words
}

// entryPointOf returns AT_ENTRY of getauxval(3), or 0. It shows where a position-independent program is loaded.
func entryPointOf(pid int) uint64 {
	const atEntry = 9
	data, _ := os.ReadFile(fmt.Sprintf("/proc/%d/auxv", pid))
	for pairs := wordsIn(data); len(pairs) >= 2; pairs = pairs[2:] {
		if pairs[0] == atEntry {
			return pairs[1]
		}
	}
	return 0
}
