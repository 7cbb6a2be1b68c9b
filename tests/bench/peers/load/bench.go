package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"os"
	"time"
)

const (
	p99MaxMs = 1000
	// A short point can end before a growing backlog shows in p99, so deliveries must also keep pace.
	shortfallMax = 0.05
	// A paced point stops early when the server is this far behind.
	backlogMaxSeconds = 3
	// A burst keeps this much work under way: enough to share commits, and well below p99MaxMs.
	burstBacklogSeconds = 0.4
	leadInSeconds       = 1
	// An overload is measured once a backlog has had time to build up.
	overloadLeadInSeconds = 3
	drainDeadline         = time.Minute
	// A schedule that full channels have held up ends at most so much after its time.
	lateMax        = time.Second
	extraPointsMax = 6
)

type bench struct {
	*options
	ledger *ledger
	driver driver
}

// A point is a line of output. Held means that the server sustained the paced rate.
type point struct {
	Kind             string  `json:"kind"`
	Rate             float64 `json:"rate"`
	Held             bool    `json:"held"`
	DeliveredPerSec  float64 `json:"deliveredPerSec"`
	P50Ms            float64 `json:"p50Ms"`
	P99Ms            float64 `json:"p99Ms"`
	CPUMicros        float64 `json:"cpuMicrosPerMessage"`
	FrontMicros      float64 `json:"frontMicrosPerMessage,omitempty"`
	ServerCores      float64 `json:"serverCores"`
	LoadCores        float64 `json:"loadCores"`
	OtherCores       float64 `json:"otherCores"`
	OvertakenPercent float64 `json:"overtakenPercent"`
	Duplicates       int     `json:"duplicates"`
	FromUnixMs       int64   `json:"fromUnixMs"`
	ToUnixMs         int64   `json:"toUnixMs"`
}

// holds forgives a pause at the end of a point: a steady shortfall would also have delayed the median.
func (p point) holds(seconds float64) bool {
	keepsPace := p.DeliveredPerSec >= (1-shortfallMax)*p.Rate || p.P50Ms/1000 < shortfallMax*seconds/2
	return p.Rate > 0 && keepsPace && p.P99Ms < p99MaxMs
}

func (b *bench) run() error {
	// A batch through every partition shows that the queues exist and the consumers have joined.
	for range partitions {
		b.driver.send(b.ledger.nextBatch(b.ledger.now()))
	}
	if err := b.drain(); err != nil {
		return err
	}
	if b.search == 0 && !b.closedLoop {
		_, err := b.measure("single", b.rate, b.warm)
		return err
	}
	burst, err := b.measure("burst", 0, b.warm)
	if err != nil {
		return err
	}
	top := burst.DeliveredPerSec
	if !b.closedLoop {
		top, err = highestRate(top, b.search, func(rate float64) (point, error) {
			return b.measure("search", rate, leadInSeconds)
		})
	}
	if err == nil {
		_, err = b.measure("half", math.Ceil(top/2), leadInSeconds)
	}
	for _, factor := range b.overloads {
		if err == nil {
			_, err = b.measure("overload", math.Round(factor*top), overloadLeadInSeconds)
		}
	}
	return err
}

// highestRate steps away from an estimate until one rate has held and one has not, and then bisects.
// The search takes extra points while either of the two is missing.
func highestRate(estimate float64, points int, try func(rate float64) (point, error)) (float64, error) {
	var held, failed float64
	rate, step := 0.95*estimate, 1.2
	for n := 0; n < points || (held == 0 || failed == 0) && n < points+extraPointsMax; n++ {
		rate = max(1, math.Round(rate))
		p, err := try(rate)
		if err != nil {
			return 0, err
		}
		if p.Held {
			held, rate = rate, rate*step
		} else {
			failed, rate = rate, rate/step
		}
		step += 0.05
		if held > 0 && failed > 0 {
			rate = math.Sqrt(held * failed)
		}
	}
	if held == 0 {
		return 0, fmt.Errorf("no rate held, down to %.0f messages a second", failed)
	}
	return held, nil
}

// measure runs and prints a point. The server has no backlog before or after it.
func (b *bench) measure(kind string, rate, warm float64) (point, error) {
	sendUntil := b.burst()
	if kind == "overload" {
		sendUntil = b.pace(rate, math.Inf(1))
	} else if rate > 0 {
		sendUntil = b.pace(rate, backlogMaxSeconds)
	} else if b.inFlight > 0 {
		sendUntil = b.keepInFlight
	}
	from := b.ledger.now() + duration(warm)
	b.ledger.timeFrom(from)
	sendUntil(from)
	before := b.usage()
	complete := sendUntil(from + duration(b.seconds))
	after := b.usage()
	if err := b.drain(); err != nil {
		return point{}, err
	}
	seconds, delivered := after.at.Sub(before.at).Seconds(), float64(after.delivered-before.delivered)
	serverSeconds, loadSeconds := after.serverSeconds-before.serverSeconds, after.loadSeconds-before.loadSeconds
	p := point{
		Kind:             kind,
		Rate:             rate,
		DeliveredPerSec:  math.Round(delivered / seconds),
		P50Ms:            b.ledger.latencyMs(0.5),
		P99Ms:            b.ledger.latencyMs(0.99),
		CPUMicros:        ratio(1e6*serverSeconds, delivered),
		FrontMicros:      ratio(1e6*(after.frontSeconds-before.frontSeconds), delivered),
		ServerCores:      ratio(serverSeconds, seconds),
		LoadCores:        ratio(loadSeconds, seconds),
		OtherCores:       ratio(max(0, after.machineSeconds-before.machineSeconds-serverSeconds-loadSeconds), seconds),
		OvertakenPercent: ratio(100*float64(after.overtaken-before.overtaken), delivered),
		Duplicates:       b.ledger.tally().duplicates - before.duplicates,
		FromUnixMs:       before.at.UnixMilli(),
		ToUnixMs:         after.at.UnixMilli(),
	}
	p.Held = complete && p.holds(b.seconds)
	return p, json.NewEncoder(os.Stdout).Encode(p)
}

// A sender sends until a time and tells whether it got there. The next call continues the same load.
type sender func(end time.Duration) bool

// pace sends by a schedule that does not wait for the server (an open loop), until the server is too far behind.
func (b *bench) pace(rate, behindMaxSeconds float64) sender {
	due, interval := b.ledger.now(), duration(float64(b.batch)/rate)
	return func(end time.Duration) bool {
		for ; due < end && b.ledger.now() < end+lateMax; due += interval {
			if wait := due - b.ledger.now(); wait > 0 {
				time.Sleep(max(wait, time.Millisecond)) // waking for every message would cost more than sending it
			}
			t := b.ledger.tally()
			behind := (b.ledger.now() - due).Seconds() + float64(t.sent-t.delivered)/rate
			if t.err != nil || behind > behindMaxSeconds {
				return false
			}
			b.driver.send(b.ledger.nextBatch(due))
		}
		time.Sleep(end - b.ledger.now())
		return due >= end
	}
}

// burst sends as fast as messages are delivered (a closed loop).
func (b *bench) burst() sender {
	rate, ratedAt, rated := 0.0, b.ledger.now(), b.ledger.tally()
	return func(end time.Duration) bool {
		for now := b.ledger.now(); now < end; now = b.ledger.now() {
			t := b.ledger.tally()
			if t.err != nil {
				return false
			}
			if seconds := (now - ratedAt).Seconds(); seconds > 0.2 {
				rate = (rate + float64(t.delivered-rated.delivered)/seconds) / 2
				ratedAt, rated = now, t
			}
			if t.sent-t.delivered < max(512, partitions*b.batch, int(rate*burstBacklogSeconds)) {
				b.driver.send(b.ledger.nextBatch(now))
			} else {
				time.Sleep(time.Millisecond)
			}
		}
		return true
	}
}

// keepInFlight sends a message for each answer, as threads do that each wait for theirs (a closed loop).
func (b *bench) keepInFlight(end time.Duration) bool {
	ended := time.After(end - b.ledger.now())
	for b.ledger.now() < end {
		t := b.ledger.tally()
		if t.err != nil {
			return false
		}
		if t.sent-t.answered < b.inFlight {
			b.driver.send(b.ledger.nextBatch(b.ledger.now()))
			continue
		}
		select {
		case <-b.ledger.answers:
		case <-ended:
		}
	}
	return true
}

// drain waits until every message is answered and delivered.
func (b *bench) drain() error {
	for end := b.ledger.now() + drainDeadline; ; time.Sleep(10 * time.Millisecond) {
		t := b.ledger.tally()
		if t.err != nil || t.answered == t.sent && t.delivered == t.sent {
			return t.err
		}
		if b.ledger.now() > end {
			return fmt.Errorf("of %d messages, %d were answered and %d delivered", t.sent, t.answered, t.delivered)
		}
	}
}

func duration(seconds float64) time.Duration { return time.Duration(seconds * float64(time.Second)) }

func ratio(a, b float64) float64 { return math.Round(100*a/cmp.Or(b, 1)) / 100 }
