package main

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"strings"
	"time"
)

// queen drives a cell, or Queen MQ's server, over HTTP: a queue for each tenant, a push for each batch, waiting pops with
// leases, and one ack request for each pop.
type queen struct {
	*options
	ledger    *ledger
	known     []knownTenant
	headers   [tenants]string
	producers []chan<- batch // by tenant, or by slot when ordered
}

// A knownTenant is an entry of the cell's tenants.json.
type knownTenant struct{ Cluster, APIKey, BrokerTenantUUID string }

func (t knownTenant) host() string { return t.Cluster + ".localhost" }

func openQueen(o *options, l *ledger) (driver, error) {
	q := &queen{options: o, ledger: l}
	if o.system == "queen-mq" {
		for i := range q.headers {
			q.headers[i] = fmt.Sprintf("Host: %s\r\nX-Queen-Tenant: 00000000-0000-4000-8000-%012d", o.address, i+1)
		}
	} else if err := q.readHome(); err != nil {
		return nil, err
	}
	for tenant := range tenants {
		settings := fmt.Appendf(nil, `{"queue":%q,"options":{"leaseTime":30}}`, o.queue(tenant))
		if _, err := q.connection(tenant).call("POST /api/v1/configure", settings); err != nil {
			return nil, err
		}
		for range o.consumers {
			go func() { l.failed(q.consume(tenant)) }()
		}
	}
	groups, connections := tenants, cmp.Or(o.connections, max(16, 128/o.batch))
	if o.ordered {
		groups, connections = partitions, 1
	}
	for group := range groups {
		newProducer := func() func(batch) error { return q.producer(group % tenants) }
		q.producers = append(q.producers, startProducers(l, connections, newProducer))
	}
	return q, nil
}

// readHome finds the cell's address, control group and tenants.
func (q *queen) readHome() error {
	env, err := os.ReadFile(q.home + "/cell.env")
	if err != nil {
		return err
	}
	address, _ := between(env, "QUEENCELL_"+strings.ToUpper(q.system)+"_URL='http://", '\'')
	cgroup, _ := between(env, "QUEENCELL_CGROUP='", '\'')
	q.address, q.cgroup = cmp.Or(q.via, string(address)), string(cgroup)
	if q.address == "" {
		return fmt.Errorf("%s/cell.env names no plain HTTP address of the %s", q.home, q.system)
	}
	var known []knownTenant
	file, err := os.ReadFile(q.home + "/tenants.json")
	if err != nil || json.Unmarshal(file, &known) != nil || len(known) < tenants {
		return errors.Join(err, fmt.Errorf("run: loader.sh --home %s -mode provision -tenants %d", q.home, tenants))
	}
	q.known = known[:tenants]
	for i, tenant := range q.known {
		q.headers[i] = "Host: " + tenant.host() + "\r\nAuthorization: Bearer " + tenant.APIKey
		if q.system == "broker" {
			q.headers[i] = "Host: " + q.address + "\r\nX-Queen-Tenant: " + tenant.BrokerTenantUUID
		}
	}
	return nil
}

func (q *queen) send(b batch) { q.producers[b.slot()%len(q.producers)] <- b }

func (q *queen) producer(tenant int) func(batch) error {
	c, queue := q.connection(tenant), q.queue(tenant)
	var item, body []byte
	return func(b batch) error {
		item = fmt.Appendf(item[:0], `{"queue":"%s","partition":"p%d","payload":`, queue, b.partition())
		body = append(body[:0], `{"items":[`...)
		for i := range b.count {
			body = append(b.appendMessage(append(body, item...), i), "},"...)
		}
		answer, err := c.call("POST /api/v1/push", append(body[:len(body)-1], "]}"...))
		if err == nil && bytes.Count(answer, []byte(`queued"`)) != b.count {
			return fmt.Errorf("a push was not queued: %.300s", answer)
		}
		return err
	}
}

func (q *queen) consume(tenant int) error {
	c := q.connection(tenant)
	pop := fmt.Sprintf("/api/v1/pop/queue/%s?batch=%d&partitions=%d&wait=true&timeout=5000",
		q.queue(tenant), q.take, (partitionsPerTenant+q.consumers-1)/q.consumers)
	if q.ackAndPop {
		return q.consumeWithAcks(c, pop)
	}
	var acks []byte
	for {
		answer, err := c.call("GET "+pop, nil)
		if err != nil {
			return err
		}
		count := 0
		if acks, count = q.deliver(answer, append(acks[:0], `{"acknowledgments":[`...)); count == 0 {
			continue
		}
		if answer, err = c.call("POST /api/v1/ack/batch", append(acks[:len(acks)-1], "]}"...)); err != nil {
			return err
		}
		if bytes.Count(answer, []byte(`success":true`)) < count {
			return fmt.Errorf("an ack was refused: %.300s", answer)
		}
	}
}

// consumeWithAcks consumes as the Java library does: a pop carries the acks of the pop before.
func (q *queen) consumeWithAcks(c *connection, pop string) error {
	var acks []byte
	for count := 0; ; {
		route, body := "GET "+pop, []byte(nil)
		if count > 0 {
			route, body = "POST "+pop, append(acks[:len(acks)-1], "]}"...)
		}
		answer, err := c.call(route, body)
		if err != nil {
			return err
		}
		if outcome := answer[max(0, len(answer)-outcomeBytesMax):]; count > 0 && !bytes.Contains(outcome, []byte(`"refused":[]`)) {
			return fmt.Errorf("an ack was refused: %s", outcome)
		}
		acks, count = q.deliver(answer, append(acks[:0], `{"acknowledgments":[`...))
	}
}

// The outcome of acks that all succeeded stands within so many bytes of the answer's end.
const outcomeBytesMax = 200

// deliver reports the messages of a pop and appends their acks. It relies on the order of a
// message's fields, because a JSON parser would take more CPU than the cell does.
func (q *queen) deliver(answer, acks []byte) ([]byte, int) {
	var lastPartition []byte
	lastAckAt := len(acks)
	for count := 0; ; count++ {
		transaction, rest := between(answer, `transactionId":"`, '"')
		if transaction == nil {
			return acks, count
		}
		data, rest := between(rest, `data":`, '}')
		partition, rest := between(rest, `partitionId":"`, '"')
		lease, rest := between(rest, `leaseId":"`, '"')
		q.ledger.delivered(data)
		if q.ackAndPop && bytes.Equal(partition, lastPartition) {
			acks = acks[:lastAckAt] // an ack completes the earlier messages of its partition too
		}
		lastPartition, lastAckAt = partition, len(acks)
		acks = append(append(acks, `{"transactionId":"`...), transaction...)
		acks = append(append(acks, `","partitionId":"`...), partition...)
		acks = append(append(acks, `","leaseId":"`...), lease...)
		acks, answer = append(acks, `","status":"completed"},`...), rest
	}
}

func between(text []byte, from string, to byte) (found, rest []byte) {
	_, rest, _ = bytes.Cut(text, []byte(from))
	found, rest, _ = bytes.Cut(rest, []byte{to})
	return found, rest
}

func (q *queen) removeQueues() error {
	for tenant := range tenants {
		if _, err := q.connection(tenant).call("DELETE /api/v1/resources/queues/"+q.queue(tenant), nil); err != nil {
			return err
		}
	}
	return nil
}

// A connection carries one request at a time, without the two extra goroutines of http.Client.
type connection struct {
	address, headers string
	contentType      string
	socket           net.Conn
	reader           *bufio.Reader
	usedAt           time.Time
	buffer           bytes.Buffer
}

// A connection is replaced before the server closes it as idle.
const idleMax = 20 * time.Second

func (q *queen) connection(tenant int) *connection {
	return &connection{address: q.address, headers: q.headers[tenant]}
}

// call returns the body of a successful answer, which is valid until the next call.
func (c *connection) call(route string, body []byte) (answer []byte, err error) {
	if time.Since(c.usedAt) > idleMax {
		if c.socket != nil {
			c.socket.Close()
		}
		if c.socket, err = net.Dial("tcp", c.address); err != nil {
			return nil, err
		}
		c.reader = bufio.NewReader(c.socket)
	}
	c.usedAt = time.Now()
	c.socket.SetDeadline(c.usedAt.Add(drainDeadline))
	c.buffer.Reset()
	fmt.Fprintf(&c.buffer, "%s HTTP/1.1\r\n%s\r\nContent-Type: %s\r\nContent-Length: %d\r\n\r\n",
		route, c.headers, cmp.Or(c.contentType, "application/json"), len(body))
	c.buffer.Write(body)
	if _, err = c.buffer.WriteTo(c.socket); err != nil {
		return nil, err
	}
	response, err := http.ReadResponse(c.reader, nil)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", route, err)
	}
	if response.Close {
		c.usedAt = time.Time{}
	}
	if _, err = c.buffer.ReadFrom(response.Body); err == nil && response.StatusCode >= 300 {
		err = fmt.Errorf("%s: %s %.300s", route, response.Status, c.buffer.Bytes())
	}
	return c.buffer.Bytes(), err
}
