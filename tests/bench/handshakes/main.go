// Handshakes opens TLS connections to a server on loopback, each with a full X25519 handshake.
// It prints the server's CPU time per connection and its resident memory.
package main

import (
	"bufio"
	"crypto/tls"
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

const clients = 4

var (
	port   = flag.Int("port", 6711, "the server's port on 127.0.0.1")
	pid    = flag.Int("pid", 0, "the server's process")
	count  = flag.Int("connections", 1000, "connections in each round")
	rounds = flag.Int("rounds", 5, "each round prints a line")
	path   = flag.String("path", "", "the path of a GET on each connection; empty for the handshake alone")
	abort  = flag.Bool("abort", false, "abort a third of the connections, at four different steps")
)

// faulty is a socket that fails at one step of the handshake.
type faulty struct {
	net.Conn
	step, writes int
}

const (
	halfHello = iota
	afterHello
	corruptFinished
	afterHandshake
	never
)

func (f *faulty) Write(record []byte) (int, error) {
	f.writes++
	switch {
	case f.step == halfHello:
		f.Conn.Write(record[:len(record)/2])
		return 0, errors.New("aborted")
	case f.step == afterHello && f.writes == 2:
		return 0, errors.New("aborted")
	case f.step == corruptFinished && f.writes == 2:
		record[len(record)-1]++
	}
	return f.Conn.Write(record)
}

func connect(step int) error {
	socket, err := net.DialTCP("tcp", nil, &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: *port})
	if err != nil {
		return err
	}
	defer socket.Close()
	socket.SetDeadline(time.Now().Add(time.Minute))
	// The server is the caller's own, and its certificate is not the subject.
	settings := &tls.Config{InsecureSkipVerify: true, CurvePreferences: []tls.CurveID{tls.X25519}}
	client := tls.Client(&faulty{Conn: socket, step: step}, settings)
	err = client.Handshake()
	if step != never {
		return socket.SetLinger(0)
	}
	if err == nil && *path != "" {
		fmt.Fprintf(client, "GET %s HTTP/1.1\r\nHost: localhost\r\n\r\n", *path)
		var response *http.Response
		if response, err = http.ReadResponse(bufio.NewReader(client), nil); err == nil {
			_, err = io.Copy(io.Discard, response.Body)
		}
	}
	return errors.Join(err, client.Close())
}

// usage returns the server's CPU time and its resident memory in MiB.
func usage() (time.Duration, int) {
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", *pid))
	if err != nil {
		log.Fatal("-pid takes the server's process: ", err)
	}
	fields := strings.Fields(string(stat[strings.LastIndexByte(string(stat), ')')+1:]))
	// field takes the numbers of proc_pid_stat(5).
	field := func(number int) int {
		value, _ := strconv.Atoi(fields[number-3])
		return value
	}
	return time.Duration(field(14)+field(15)) * 10 * time.Millisecond, field(24) * os.Getpagesize() >> 20
}

func round() {
	var next atomic.Int64
	var running sync.WaitGroup
	for range clients {
		running.Go(func() {
			for n := int(next.Add(1)); n <= *count; n = int(next.Add(1)) {
				step := never
				if *abort && n%3 == 0 {
					step = n / 3 % never
				}
				if err := connect(step); err != nil {
					log.Fatal(err)
				}
			}
		})
	}
	running.Wait()
}

func main() {
	flag.Parse()
	for done := 1; done <= *rounds; done++ {
		before, _ := usage()
		start := time.Now()
		round()
		after, resident := usage()
		fmt.Printf("%d connections: %.2f ms of CPU each, %.0f a second, %d MiB resident\n", done**count,
			(after-before).Seconds()*1000/float64(*count), float64(*count)/time.Since(start).Seconds(), resident)
	}
}
