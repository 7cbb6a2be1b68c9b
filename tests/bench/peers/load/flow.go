package main

import "time"

const (
	// waitingMax bounds a driver's channels. A full channel delays the schedule, which counts as latency.
	waitingMax  = 1 << 15
	ackDelayMax = 10 * time.Millisecond
)

// startProducers serves protocols in which a producer waits for each answer. The producers share the
// returned channel, and each calls newProducer once for its way to send a batch.
func startProducers(l *ledger, count int, newProducer func() func(batch) error) chan<- batch {
	batches := make(chan batch, waitingMax)
	for range count {
		go func() {
			send := newProducer()
			for b := range batches {
				l.answered(b.count, send(b))
			}
		}()
	}
	return batches
}

// consumeStream serves protocols that push messages, and in which an ack covers all earlier messages.
func consumeStream[M any](l *ledger, take int, messages <-chan M, body func(M) []byte, ack func(M) error) {
	var last M
	var ackDue <-chan time.Time
	for unacked := 0; ; {
		select {
		case message, open := <-messages:
			if !open {
				return
			}
			last = message
			l.delivered(body(message))
			if unacked++; unacked == 1 {
				ackDue = time.After(ackDelayMax)
			}
			if unacked < take {
				continue
			}
		case <-ackDue:
		}
		l.failed(ack(last))
		unacked, ackDue = 0, nil
	}
}
