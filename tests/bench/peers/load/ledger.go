package main

import (
	"cmp"
	"fmt"
	"sync"
	"time"
)

const (
	latencyStep = 100 * time.Microsecond
	latencyMax  = 10 * time.Second
)

// A tally counts messages since the start of the program. A duplicate does not count as delivered.
type tally struct {
	sent, answered, delivered, duplicates, overtaken int
	err                                              error // the first
}

// The ledger numbers the messages and records their fate. Any goroutine may call it.
type ledger struct {
	start     time.Time
	batchSize int
	answers   chan struct{} // holds a signal once an answer has come

	mutex     sync.Mutex
	counts    tally
	seen      []bool
	highest   [partitions]uint64
	timedFrom time.Duration
	latencies [latencyMax/latencyStep + 1]int
}

func newLedger(batchSize int) *ledger {
	return &ledger{start: time.Now(), batchSize: batchSize, answers: make(chan struct{}, 1)}
}

func (l *ledger) now() time.Duration { return time.Since(l.start) }

func (l *ledger) nextBatch(due time.Duration) batch {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	b := batch{l.counts.sent, l.batchSize, due}
	l.counts.sent += b.count
	l.seen = append(l.seen, make([]bool, b.count)...)
	return b
}

func (l *ledger) answered(messages int, err error) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	l.counts.answered += messages
	l.counts.err = cmp.Or(l.counts.err, err)
	select {
	case l.answers <- struct{}{}:
	default:
	}
}

// failed records an error, which ends the run, and tells whether there was one.
func (l *ledger) failed(err error) bool {
	l.answered(0, err)
	return err != nil
}

func (l *ledger) delivered(message []byte) {
	number, due, ok := readStamp(message)
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if !ok || number >= uint64(len(l.seen)) {
		l.counts.err = cmp.Or(l.counts.err, fmt.Errorf("nobody sent the message %.80q", message))
		return
	}
	if l.seen[number] {
		l.counts.duplicates++
		return
	}
	l.seen[number] = true
	l.counts.delivered++
	slot := batch{first: int(number), count: l.batchSize}.slot()
	if number < l.highest[slot] {
		l.counts.overtaken++
	}
	l.highest[slot] = max(l.highest[slot], number)
	if due >= l.timedFrom {
		l.latencies[min(max(l.now()-due, 0), latencyMax)/latencyStep]++
	}
}

func (l *ledger) tally() tally {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	return l.counts
}

// timeFrom forgets all latencies and records those of messages that are due from then on.
func (l *ledger) timeFrom(due time.Duration) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	l.timedFrom = due
	clear(l.latencies[:])
}

// latencyMs is a quantile of the time from when a message was due until a consumer had it, rounded up.
func (l *ledger) latencyMs(quantile float64) float64 {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	total, steps := 0, 0
	for _, count := range l.latencies[:] {
		total += count
	}
	for below := 0; float64(below) < quantile*float64(total); steps++ {
		below += l.latencies[steps]
	}
	return float64(steps) / float64(time.Millisecond/latencyStep)
}
