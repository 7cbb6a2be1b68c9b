package main

import (
	"context"
	"fmt"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	"github.com/synadia-io/orbit.go/jetstreamext"
)

// jetStream drives a stream on disk and a durable pull consumer for each tenant, with a subject for each
// partition. Messages are published asynchronously, or with -atomic as one batch at a time to a subject.
type jetStream struct {
	*options
	ledger    *ledger
	producers [tenants]jetstream.JetStream
	answers   [tenants]chan jetstream.PubAckFuture
	subjects  [partitions]string
	batches   [partitions]chan<- batch
}

func openNats(o *options, l *ledger) (_ driver, err error) {
	j := &jetStream{options: o, ledger: l}
	j.atomic = j.atomic && j.batch > 1
	for tenant := range tenants {
		if j.producers[tenant], err = j.connect(); err != nil {
			return nil, err
		}
		if err = j.startConsumer(o.queue(tenant)); err != nil {
			return nil, err
		}
		j.answers[tenant] = make(chan jetstream.PubAckFuture, natsUnansweredMax)
		go j.awaitAnswers(tenant)
	}
	for slot := range partitions {
		j.subjects[slot] = fmt.Sprintf("%s.%d", o.queue(slot%tenants), slot)
		j.batches[slot] = startProducers(l, 1, func() func(batch) error { return j.publishAtomically })
	}
	return j, nil
}

// natsUnansweredMax is the client's default. The server drops messages when too many wait for a stream.
const natsUnansweredMax = 4000

func (j *jetStream) connect() (jetstream.JetStream, error) {
	connection, err := nats.Connect(j.address, nats.NoReconnect())
	if err != nil {
		return nil, err
	}
	// The channel of answers holds the producer back; the client's own limit would fail the send.
	return jetstream.New(connection, jetstream.WithPublishAsyncMaxPending(2*natsUnansweredMax))
}

func (j *jetStream) startConsumer(name string) error {
	client, err := j.connect()
	if err != nil {
		return err
	}
	stream, err := client.CreateStream(context.Background(), jetstream.StreamConfig{
		Name: name, Subjects: []string{name + ".*"}, Storage: jetstream.FileStorage, AllowAtomicPublish: j.atomic,
	})
	if err != nil {
		return err
	}
	consumer, err := stream.CreateConsumer(context.Background(), jetstream.ConsumerConfig{
		Durable: "peers", AckPolicy: jetstream.AckAllPolicy, MaxAckPending: 10 * j.take,
	})
	if err != nil {
		return err
	}
	messages := make(chan jetstream.Msg, j.take)
	go consumeStream(j.ledger, j.take, messages, jetstream.Msg.Data, jetstream.Msg.Ack)
	_, err = consumer.Consume(func(m jetstream.Msg) { messages <- m }, jetstream.PullMaxMessages(2*j.take))
	return err
}

func (j *jetStream) send(b batch) {
	if j.atomic {
		j.batches[b.slot()] <- b
		return
	}
	for i := range b.count {
		if answer, err := j.producers[b.tenant()].PublishAsync(j.subjects[b.slot()], b.message(i)); !j.ledger.failed(err) {
			j.answers[b.tenant()] <- answer
		}
	}
}

func (j *jetStream) awaitAnswers(tenant int) {
	for answer := range j.answers[tenant] {
		select {
		case <-answer.Ok():
			j.ledger.answered(1, nil)
		case err := <-answer.Err():
			j.ledger.failed(err)
		}
	}
}

func (j *jetStream) publishAtomically(b batch) error {
	messages := make([]*nats.Msg, b.count)
	for i := range messages {
		messages[i] = &nats.Msg{Subject: j.subjects[b.slot()], Data: b.message(i)}
	}
	_, err := jetstreamext.PublishMsgBatch(context.Background(), j.producers[b.tenant()], messages,
		jetstreamext.BatchFlowControl{AckTimeout: drainDeadline})
	return err
}

func (j *jetStream) removeQueues() error {
	for tenant, producer := range j.producers {
		if err := producer.DeleteStream(context.Background(), j.queue(tenant)); err != nil {
			return err
		}
	}
	return nil
}
