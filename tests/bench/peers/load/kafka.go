package main

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// kafka drives a topic for each tenant. The producer has the Java client's defaults: idempotent,
// acks=all, no compression, and it gathers sends for 5 ms. The consumer commits after each poll.
type kafka struct {
	*options
	ledger    *ledger
	producers [tenants]*kgo.Client
}

func openKafka(o *options, l *ledger) (driver, error) {
	k := &kafka{options: o, ledger: l}
	for tenant := range tenants {
		topic := o.queue(tenant)
		producer, err := kgo.NewClient(kgo.SeedBrokers(o.address), kgo.DefaultProduceTopic(topic),
			kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerLinger(5*time.Millisecond),
			kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.MaxBufferedRecords(waitingMax),
			kgo.RecordDeliveryTimeout(drainDeadline), kgo.UnknownTopicRetries(-1), kgo.MetadataMinAge(250*time.Millisecond))
		if err != nil {
			return nil, err
		}
		k.producers[tenant] = producer
		if _, err = kadm.NewClient(producer).CreateTopic(context.Background(), partitionsPerTenant, 1, nil, topic); err != nil {
			return nil, err
		}
		consumer, err := kgo.NewClient(kgo.SeedBrokers(o.address), kgo.ConsumerGroup(topic), kgo.ConsumeTopics(topic),
			kgo.DisableAutoCommit(), kgo.FetchMaxWait(500*time.Millisecond), kgo.MetadataMinAge(250*time.Millisecond))
		if err != nil {
			return nil, err
		}
		go k.consume(consumer)
	}
	return k, nil
}

func (k *kafka) consume(consumer *kgo.Client) {
	for {
		polled := consumer.PollFetches(context.Background())
		polled.EachRecord(func(r *kgo.Record) { k.ledger.delivered(r.Value) })
		if k.ledger.failed(polled.Err()) || k.ledger.failed(consumer.CommitUncommittedOffsets(context.Background())) {
			return
		}
	}
}

func (k *kafka) send(b batch) {
	answered := func(_ *kgo.Record, err error) { k.ledger.answered(1, err) }
	for i := range b.count {
		record := &kgo.Record{Partition: int32(b.partition()), Value: b.message(i)}
		k.producers[b.tenant()].Produce(context.Background(), record, answered)
	}
}

func (k *kafka) removeQueues() error {
	for tenant, producer := range k.producers {
		if _, err := kadm.NewClient(producer).DeleteTopic(context.Background(), k.queue(tenant)); err != nil {
			return err
		}
	}
	return nil
}
