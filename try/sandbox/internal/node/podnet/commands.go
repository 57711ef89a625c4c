package podnet

import (
	"encoding/binary"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/net/bpf"
	"golang.org/x/net/ipv4"
	"golang.org/x/sys/unix"

	"stopgap.dev/sandbox/internal/observe/facts"
)

// The controller's traffic is observed and not relayed, so it needs no listener and no knowledge of the
// protocol. Each write to a socket ends with a segment that has the flag PSH. See RFC 9293, section 3.9.1.2.

const (
	capturedBytes = 1024
	flagsOffset   = ipv4.HeaderLen + 13
	pushFlag      = 8
)

var pushedSegments = []bpf.Instruction{
	bpf.LoadAbsolute{Off: 9, Size: 1},
	bpf.JumpIf{Cond: bpf.JumpEqual, Val: unix.IPPROTO_TCP, SkipFalse: 3},
	bpf.LoadAbsolute{Off: flagsOffset, Size: 1},
	bpf.JumpIf{Cond: bpf.JumpBitsSet, Val: pushFlag, SkipFalse: 1},
	bpf.RetConstant{Val: capturedBytes},
	bpf.RetConstant{Val: 0},
}

// AttachFilter makes a socket receive only the packets that a program accepts.
func AttachFilter(socket int, program []bpf.Instruction) error {
	instructions, err := bpf.Assemble(program)
	if err != nil {
		return err
	}
	var filter []unix.SockFilter
	for _, i := range instructions {
		filter = append(filter, unix.SockFilter{Code: i.Op, Jt: i.Jt, Jf: i.Jf, K: i.K})
	}
	return unix.SetsockoptSockFprog(socket, unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]})
}

// openCapture returns a socket that receives the pushed segments that arrive at a link. See packet(7).
func openCapture(link int) (socket int, err error) {
	if socket, err = unix.Socket(unix.AF_PACKET, unix.SOCK_DGRAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0); err != nil {
		return 0, err
	}
	if err := AttachFilter(socket, pushedSegments); err != nil {
		return 0, err
	}
	protocol := binary.NativeEndian.Uint16(binary.BigEndian.AppendUint16(nil, unix.ETH_P_IP))
	return socket, unix.Bind(socket, &unix.SockaddrLinklayer{Protocol: protocol, Ifindex: link})
}

// Command is a message from one of the controller's namespaces to a Pod or a Service.
type Command struct {
	From netip.AddrPort
	To   netip.Addr
	// Label is alike for messages that do the same: "CLUSTER MEET", "GET /status", "52 encrypted bytes".
	Label string
	// Shape tells apart the texts with one label. It has the words at the start of the message, except
	// identifiers. It is empty for an encrypted one.
	Shape string
}

// Commands returns those that were sent since the last call, in order.
func (n *Node) Commands() (all []Command) {
	packet := make([]byte, capturedBytes)
	for _, h := range n.hosts {
		for size, _ := unix.Read(h.capture, packet); size > 0; size, _ = unix.Read(h.capture, packet) {
			from, to := netip.AddrFrom4([4]byte(packet[12:])), netip.AddrFrom4([4]byte(packet[16:]))
			headers := ipv4.HeaderLen + 4*int(packet[flagsOffset-1]>>4)
			length := int(binary.BigEndian.Uint16(packet[2:])) - headers
			start := packet[min(headers, size):size]
			if label := labelOf(start, length); from == h.address && label != "" {
				port := binary.BigEndian.Uint16(packet[ipv4.HeaderLen:])
				all = append(all, Command{From: netip.AddrPortFrom(from, port), To: to, Label: label, Shape: shapeOf(start)})
			}
		}
	}
	return all
}

var (
	httpRequest = regexp.MustCompile(`^([A-Z]+) (/[!-~]*?)(\?[!-~]*)? HTTP/1\.`)
	token       = regexp.MustCompile(`[!-~]{2,}`)
	// A keyword is all in one case, which tells it from most names and passwords.
	keyword = regexp.MustCompile(`^([A-Z]{3,12}|[a-z]{3,12})$`)
	// A length, as the protocol of Redis puts before each word.
	framing = regexp.MustCompile(`^\W\d+$`)
)

// A text may be framed by binary fields, as in the protocols of PostgreSQL and MongoDB.
var (
	printable = regexp.MustCompile(`[\s!-~]+`)
	longWord  = regexp.MustCompile(`[\w-]{4}`) // binary fields seldom have one by chance
	word      = regexp.MustCompile(`[\w-]+`)
)

// isIdentifier reports whether a word may differ between equal commands. 0 and 1 may be a switch.
func isIdentifier(word string) bool {
	return strings.ContainsAny(word, "0123456789") && word != "0" && word != "1"
}

// shapeOf returns Command.Shape.
func shapeOf(start []byte) string {
	if isRecord(start) {
		return ""
	}
	var words []string
	for _, text := range printable.FindAllString(string(start), -1) {
		if len(text) == len(start) || longWord.MatchString(text) {
			words = append(words, word.FindAllString(text, -1)...)
		}
	}
	return strings.Join(slices.DeleteFunc(words, isIdentifier), " ")
}

func isRecord(start []byte) bool {
	return len(start) > 1 && start[0] >= firstRecordType && start[0] <= applicationData && start[1] == 3
}

// The content types of TLS records. See RFC 8446, section 5.1.
const (
	firstRecordType = 20
	applicationData = 23
)

// LabelOf returns Command.Label for a whole message.
func LabelOf(message []byte) string {
	return labelOf(message[:min(len(message), capturedBytes)], len(message))
}

// labelOf returns Command.Label, given the start of a message and its whole length. It returns "" for a
// part of a TLS handshake.
func labelOf(start []byte, length int) string {
	switch {
	case length <= 0 || isRecord(start) && start[0] != applicationData:
		return ""
	case isRecord(start):
		return fmt.Sprint(length, " encrypted bytes")
	}
	if request := httpRequest.FindSubmatch(start); request != nil {
		return string(request[1]) + " " + facts.Pattern(string(request[2]))
	}
	var words []string
	for _, one := range token.FindAllString(string(start), -1) {
		if framing.MatchString(one) {
			continue
		}
		if !keyword.MatchString(one) || len(words) == 2 {
			break
		}
		words = append(words, one)
	}
	if len(words) == 0 {
		return fmt.Sprint(length, " bytes")
	}
	return strings.Join(words, " ")
}
