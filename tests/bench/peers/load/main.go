// Load sends numbered messages to one queue system, consumes and acknowledges them, and accounts for
// every number. Load prints one line of JSON for each point that it measures.
package main

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"os"
	"runtime"
	"runtime/debug"
	"strconv"
	"time"
)

const (
	tenants             = 4
	partitionsPerTenant = 8
	partitions          = tenants * partitionsPerTenant
)

type options struct {
	system, address, home, cgroup, pgmqSQL, runID string
	via                                           string
	batch, take, connections, consumers, search   int
	frontPid, inFlight, queues                    int
	overloads                                     []float64
	rate, warm, seconds                           float64
	ordered, atomic, keep, ackAndPop, closedLoop  bool
}

// queue names a tenant's queue, stream or topic. Every run has new ones.
func (o *options) queue(tenant int) string { return fmt.Sprintf("peers_%s_%d", o.runID, tenant) }

// A driver has created empty queues and runs their consumers until the program ends.
type driver interface {
	// send does not wait for the answer, which the driver reports to the ledger.
	send(b batch)
	removeQueues() error
}

var drivers = map[string]func(*options, *ledger) (driver, error){
	"proxy": openQueen, "broker": openQueen, "queen-mq": openQueen,
	"rabbitmq": openRabbit, "nats": openNats, "pgmq": openPgmq, "sqs": openSQS,
}

func parseOptions() (*options, error) {
	o := &options{runID: strconv.FormatInt(time.Now().UnixMilli(), 36)}
	flag.StringVar(&o.system, "system", "", "proxy or broker (of a cell), queen-mq, rabbitmq, nats, pgmq, or sqs (of a cell)")
	flag.StringVar(&o.home, "home", "", "the home of a running cell with 4 provisioned tenants")
	flag.StringVar(&o.address, "address", "", "a peer's HOST:PORT; PEERS_PASSWORD holds the password of the user peers")
	flag.StringVar(&o.cgroup, "cgroup", "", "a peer's control group, for its CPU time")
	flag.StringVar(&o.via, "via", "", "cell: HOST:PORT of a reverse proxy in front of it")
	flag.IntVar(&o.frontPid, "front-pid", 0, "the process of a proxy, whose own CPU time is reported too")
	flag.StringVar(&o.pgmqSQL, "pgmq-sql", "", "pgmq: the file that creates its schema")
	flag.Float64Var(&o.rate, "rate", 0, "messages a second; 0 sends as fast as messages are delivered")
	flag.IntVar(&o.search, "search", 0, "search for the highest rate with this many paced points")
	flag.BoolVar(&o.closedLoop, "closed-loop", false, "take the burst's rate as the highest; overrides -search and -rate")
	flag.IntVar(&o.inFlight, "in-flight", 0, "without -rate: keep so many messages unanswered, however many are undelivered")
	flag.IntVar(&o.queues, "queues", partitionsPerTenant, "rabbitmq: queues a tenant")
	flag.Func("overload", "after a search, offer so many times the highest rate; may be repeated", func(text string) error {
		factor, err := strconv.ParseFloat(text, 64)
		o.overloads = append(o.overloads, factor)
		return cmp.Or(err, within("overload", factor, 1, 3))
	})
	flag.Float64Var(&o.warm, "warm", 1, "seconds of load before the first measured second")
	flag.Float64Var(&o.seconds, "seconds", 10, "measured seconds of a point")
	flag.IntVar(&o.batch, "batch", 1, "messages that are sent together to one partition")
	flag.IntVar(&o.take, "take", 1000, "most messages that a consumer takes and acknowledges at once")
	flag.IntVar(&o.connections, "connections", 0, "cell: producers' connections a tenant (default 128, sqs 32; 16 for batches)")
	flag.IntVar(&o.consumers, "consumers", 2, "cell: consumers a tenant; a pop takes their share of its 8 partitions")
	flag.BoolVar(&o.ordered, "ordered", false, "cell: only one push to a partition is under way")
	flag.BoolVar(&o.ackAndPop, "ack-and-pop", false, "cell: each pop acknowledges the last message of each partition of the pop before")
	flag.BoolVar(&o.atomic, "atomic", false, "nats: publish a batch atomically, with one answer")
	flag.BoolVar(&o.keep, "keep", false, "leave the queues and their messages on the server")
	flag.Parse()
	if drivers[o.system] == nil || (o.home == "") == (o.address == "") || flag.NArg() > 0 {
		return nil, errors.New("give -system, and either -home or -address; -h lists the options")
	}
	return o, errors.Join(
		within("rate", o.rate, 0, 1e7), within("search", o.search, 0, 20),
		within("warm", o.warm, 0, 600), within("seconds", o.seconds, 0.1, 600),
		within("batch", o.batch, 1, 1000), within("take", o.take, 1, 10000),
		within("in-flight", o.inFlight, 0, waitingMax), within("queues", o.queues, 1, partitionsPerTenant),
		within("connections", o.connections, 0, 4096), within("consumers", o.consumers, 1, 64))
}

func within[N int | float64](name string, value, least, most N) error {
	if value >= least && value <= most {
		return nil
	}
	return fmt.Errorf("-%s is %v; it takes %v to %v", name, value, least, most)
}

func run() error {
	o, err := parseOptions()
	if err != nil {
		return err
	}
	l := newLedger(o.batch)
	d, err := drivers[o.system](o, l)
	if err != nil {
		return err
	}
	err = (&bench{o, l, d}).run()
	if o.keep {
		return err
	}
	return errors.Join(err, d.removeQueues())
}

func main() {
	// One core is the server's. Fewer threads and rare collections also make a message cheaper.
	runtime.GOMAXPROCS(max(1, runtime.GOMAXPROCS(0)-1))
	debug.SetGCPercent(800)
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "load:", err)
		os.Exit(1)
	}
}
