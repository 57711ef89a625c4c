package gostack

import (
	"debug/buildinfo"
	"debug/elf"
	"go/version"
	"strings"
)

// layout has the indexes of the words that differ between releases of Go.
type layout struct {
	gFramePointer  int    // sched.bp in runtime.g
	moduleFuncData uint64 // gofunc in runtime.moduledata
}

// To add a release, compare the structures that this package names, and run its tests with -go.
var layouts = map[string]layout{
	"go1.22": {13, 40},
	"go1.23": {13, 40},
	"go1.24": {13, 40},
	"go1.25": {12, 40},
	"go1.26": {12, 40},
	"go1.27": {12, 43},
}

// Indexes of words in runtime.moduledata. All but the first and the last start a slice.
const (
	moduleHeader    = 0
	moduleNames     = 1
	moduleUnits     = 4
	moduleFiles     = 7
	moduleValues    = 10
	moduleFunctions = 13
	moduleText      = 22
)

// program is an executable. Its addresses are relative to the entry point, so they hold in all its processes.
type program struct {
	layout
	table           *table
	module          module
	roundTrip       function
	text, funcData  uint64
	allgsCandidates []uint64
}

// load returns nil for a program that is not supported. m and entry are those of a process that runs it.
func load(path string, m memory, entry uint64) *program {
	info, err := buildinfo.ReadFile(path)
	if err != nil {
		return nil
	}
	release, _, _ := strings.Cut(info.GoVersion, " ") // experiments follow
	layout, isSupported := layouts[version.Lang(release)]
	data := findModuleData(path, m, entry)
	if !isSupported || data == 0 {
		return nil
	}
	slice := func(index, itemBytes uint64) []byte {
		return m.bytes(m.word(data, index), m.word(data, index+1)*itemBytes)
	}
	t := &table{
		names: slice(moduleNames, 1), units: slice(moduleUnits, 4), files: slice(moduleFiles, 1),
		values: slice(moduleValues, 1), functions: slice(moduleFunctions, 1),
		calls: map[uint64][]Frame{},
	}
	t.count = int(min(m.word(m.word(data, moduleHeader), 1), uint64(len(t.functions)))) // pcHeader.nfunc
	text, forEachG := m.word(data, moduleText), t.named("runtime.forEachG")
	return &program{
		layout:          layout,
		table:           t,
		module:          mainModuleOf(info, t),
		roundTrip:       t.named("net/http.(*persistConn).roundTrip"),
		text:            text - entry,
		funcData:        m.word(data, layout.moduleFuncData) - entry,
		allgsCandidates: variablesLoadedBy(m.bytes(text+forEachG.start, forEachG.end-forEachG.start), text+forEachG.start-entry),
	}
}

// findModuleData returns the address of runtime.firstmoduledata, or 0. Not every linker gives it a section, but it
// starts with pointers to the table's header and to the names that follow the header.
func findModuleData(path string, m memory, entry uint64) uint64 {
	const magic, headerBytesMax = 0x0801_0000_fffffff1, 256 // with the sizes of an instruction and a pointer
	file, err := elf.Open(path)
	if err != nil {
		return 0
	}
	defer file.Close()
	for _, segment := range file.Progs {
		if file.Machine != elf.EM_X86_64 || segment.Type != elf.PT_LOAD || segment.Flags&elf.PF_W == 0 {
			continue
		}
		start := (entry - file.Entry + segment.Vaddr) &^ (wordBytes - 1)
		words := wordsIn(m.bytes(start, segment.Filesz))
		for i := 0; i+3 < len(words); i++ {
			header, names, length, capacity := words[i], words[i+1], words[i+2], words[i+3]
			if header < names && names-header <= headerBytesMax && length == capacity && m.word(header, 0) == magic {
				return start + uint64(i)*wordBytes
			}
		}
	}
	return 0
}

// variablesLoadedBy returns the address of each `MOVQ offset(RIP), register` operand in code that starts at address.
func variablesLoadedBy(code []byte, address uint64) (variables []uint64) {
	const length = 7
	for i := 0; i+length <= len(code); i++ {
		if code[i]&^4 == 0x48 && code[i+1] == 0x8b && code[i+2]&0xc7 == 5 {
			variables = append(variables, address+uint64(i+length)+uint64(int32(uint32At(code, i+3))))
		}
	}
	return variables
}
