package main

import (
	"encoding/json"
	"errors"
	"testing"
	"time"
)

func TestSearchFindsTheCapacityFromAPoorEstimate(t *testing.T) {
	for _, estimate := range []float64{3000, 10000, 30000} {
		top, err := highestRate(estimate, 9, func(rate float64) (point, error) { return point{Held: rate <= 10000}, nil })
		if err != nil || top > 10000 || top < 9500 {
			t.Errorf("from %v: %v, %v", estimate, top, err)
		}
	}
	if _, err := highestRate(1000, 3, func(float64) (point, error) { return point{}, nil }); err == nil {
		t.Error("a server that holds no rate got a result")
	}
}

func TestAPointHoldsUnlessItIsLateOrFallsBehind(t *testing.T) {
	for _, p := range []point{
		{Rate: 100, DeliveredPerSec: 100, P50Ms: 400, P99Ms: 999, Held: true},
		{Rate: 100, DeliveredPerSec: 90, P50Ms: 10, P99Ms: 400, Held: true},
		{Rate: 100, DeliveredPerSec: 100, P50Ms: 10, P99Ms: 1000},
		{Rate: 100, DeliveredPerSec: 90, P50Ms: 300, P99Ms: 500},
	} {
		if p.holds(4) != p.Held {
			t.Errorf("misjudged %+v", p)
		}
	}
}

func TestLedgerTellsMissingDuplicateOvertakenAndForeignMessages(t *testing.T) {
	l := newLedger(3)
	b := l.nextBatch(0)
	for _, i := range []int{1, 0, 1} {
		l.delivered(b.message(i))
	}
	if got := l.tally(); got != (tally{sent: 3, delivered: 2, duplicates: 1, overtaken: 1}) {
		t.Errorf("%+v", got)
	}
	if l.delivered(b.message(3)); l.tally().err == nil {
		t.Error("a message that nobody sent was accepted")
	}
}

// A silentDriver stands for a server that answers only when the test does.
type silentDriver chan batch

func (d silentDriver) send(b batch)        { d <- b }
func (d silentDriver) removeQueues() error { return nil }

func TestAClosedLoopSendsOneMessageForEachAnswer(t *testing.T) {
	l, sent, ended := newLedger(1), make(silentDriver), make(chan bool)
	go func() { ended <- (&bench{&options{inFlight: 3}, l, sent}).keepInFlight(time.Hour) }()
	for i := range 5 {
		if i >= 3 {
			l.answered(1, nil)
		}
		<-sent
	}
	l.failed(errors.New("the end"))
	select {
	case <-sent:
		t.Error("a fourth message was in flight")
	case <-ended:
	}
}

func TestAMessageIsJSONOf256BytesWithItsStamp(t *testing.T) {
	message := batch{first: 700, count: 100, due: time.Hour}.message(7)
	number, due, ok := readStamp(message)
	if len(message) != 256 || !json.Valid(message) || !ok || number != 707 || due != time.Hour {
		t.Errorf("%s", message)
	}
}
