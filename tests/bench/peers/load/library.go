package main

import (
	"bufio"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
)

const pipeBufferBytes = 64 << 10

// startLibrary starts the Java program LibrarySends, which sends each message by one call of the
// library's producer through the proxy. That program describes the bytes in the two pipes.
func (q *queen) startLibrary() (chan<- batch, error) {
	command := exec.Command(q.java, "-XX:+UseSerialGC", "-Xms1g", "-Xmx1g", "-cp", q.library, "dev.queencell.peers.LibrarySends")
	command.Stderr = os.Stderr
	input, inputErr := command.StdinPipe()
	output, outputErr := command.StdoutPipe()
	if err := errors.Join(inputErr, outputErr); err != nil {
		return nil, err
	}
	if err := command.Start(); err != nil {
		return nil, err
	}
	q.libraryPid = command.Process.Pid
	batches := make(chan batch, waitingMax)
	go func() { q.ledger.failed(q.feedLibrary(bufio.NewWriterSize(input, pipeBufferBytes), batches)) }()
	go func() { q.ledger.failed(q.countSends(bufio.NewReader(output))) }()
	return batches, nil
}

func (q *queen) feedLibrary(pipe *bufio.Writer, batches <-chan batch) error {
	record := append(appendText(nil, "http://"+q.address), tenants)
	for i, tenant := range q.known {
		record = appendText(appendText(appendText(record, tenant.host()), tenant.APIKey), q.queue(i))
	}
	for b := range batches {
		for i := range b.count {
			record = binary.BigEndian.AppendUint16(append(record, byte(b.tenant()), byte(b.partition())), messageBytes)
			record = b.appendMessage(record, i)
		}
		_, err := pipe.Write(record)
		if len(batches) == 0 {
			err = cmp.Or(err, pipe.Flush())
		}
		if err != nil {
			return err
		}
		record = record[:0]
	}
	return nil
}

func (q *queen) countSends(pipe io.Reader) error {
	for {
		var sends int
		if _, err := fmt.Fscanln(pipe, &sends); err != nil {
			return fmt.Errorf("the Java library's sender ended: %w", err)
		}
		q.ledger.answered(sends, nil)
	}
}

func appendText(to []byte, text string) []byte {
	return append(binary.BigEndian.AppendUint16(to, uint16(len(text))), text...)
}
