// Command delay holds each packet of netfilter's queue 0 for the duration in its argument. Not every kernel has netem.
package main

import (
	"encoding/binary"
	"log"
	"os"
	"syscall"
	"time"
)

// From linux/netfilter/nfnetlink_queue.h.
const (
	messagePacket, messageConfig, messageVerdicts = 0x300, 0x302, 0x303

	configCommand, configParams, configLength, configMask, configFlags = 1, 2, 3, 4, 5

	verdictHeader, bind, copyMeta, flagGSO, accept = 2, 1, 1, 4, 1
)

type packet struct {
	id  [4]byte
	due time.Time
}

func main() {
	delay, err := time.ParseDuration(os.Args[len(os.Args)-1])
	check(err)
	socket, err := syscall.Socket(syscall.AF_NETLINK, syscall.SOCK_RAW, syscall.NETLINK_NETFILTER)
	check(err)
	check(syscall.SetsockoptInt(socket, syscall.SOL_SOCKET, syscall.SO_RCVBUFFORCE, 64<<20))
	send(socket, messageConfig, map[uint16][]byte{
		configCommand: {bind, 0, 0, 0},
		configParams:  {0, 0, 0, 0, copyMeta, 0, 0, 0},
		configLength:  {0, 1, 0, 0},
		configMask:    {0, 0, 0, flagGSO},
		configFlags:   {0, 0, 0, flagGSO},
	})
	held := make(chan packet, 1<<16)
	go func() {
		for p := range held {
			time.Sleep(time.Until(p.due))
			send(socket, messageVerdicts, map[uint16][]byte{verdictHeader: append([]byte{0, 0, 0, accept}, p.id[:]...)})
		}
	}()
	for message := make([]byte, 4096); ; {
		_, err := syscall.Read(socket, message)
		check(err)
		// The packet's ID follows the headers of netlink, netfilter and the first attribute.
		if binary.NativeEndian.Uint16(message[4:]) == messagePacket {
			held <- packet{[4]byte(message[24:]), time.Now().Add(delay)}
		}
	}
}

// send needs values whose lengths are multiples of 4.
func send(socket int, kind uint16, attributes map[uint16][]byte) {
	order, message := binary.NativeEndian, make([]byte, 20)
	for name, value := range attributes {
		message = append(order.AppendUint16(order.AppendUint16(message, uint16(4+len(value))), name), value...)
	}
	order.PutUint32(message, uint32(len(message)))
	order.PutUint16(message[4:], kind)
	order.PutUint16(message[6:], syscall.NLM_F_REQUEST)
	check(syscall.Sendto(socket, message, 0, &syscall.SockaddrNetlink{Family: syscall.AF_NETLINK}))
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
