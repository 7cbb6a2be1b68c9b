package main

import (
	"errors"
	"fmt"
	"os"

	amqp "github.com/rabbitmq/amqp091-go"
)

// rabbit drives -queues quorum queues for each tenant, each with a consumer, with persistent messages and
// publisher confirms. AMQP has no batches: the messages of a batch follow each other without a wait.
type rabbit struct {
	ledger    *ledger
	producers [tenants]*amqp.Channel
	queues    [tenants][]string
}

func openRabbit(o *options, l *ledger) (driver, error) {
	r := &rabbit{ledger: l}
	url := "amqp://peers:" + os.Getenv("PEERS_PASSWORD") + "@" + o.address
	for tenant := range tenants {
		if err := r.startProducer(url, tenant); err != nil {
			return nil, err
		}
		consumers, err := amqp.Dial(url)
		if err != nil {
			return nil, err
		}
		for i := range o.queues {
			r.queues[tenant] = append(r.queues[tenant], fmt.Sprintf("%s_%d", o.queue(tenant), i))
			if err = r.startConsumer(consumers, r.queues[tenant][i], o.take); err != nil {
				return nil, err
			}
		}
	}
	return r, nil
}

func (r *rabbit) startProducer(url string, tenant int) error {
	connection, err := amqp.Dial(url)
	if err != nil {
		return err
	}
	if r.producers[tenant], err = connection.Channel(); err != nil {
		return err
	}
	confirms := r.producers[tenant].NotifyPublish(make(chan amqp.Confirmation, waitingMax))
	go func() {
		for confirm := range confirms {
			if confirm.Ack {
				r.ledger.answered(1, nil)
			} else {
				r.ledger.failed(errors.New("RabbitMQ refused a message"))
			}
		}
	}()
	return r.producers[tenant].Confirm(false)
}

func (r *rabbit) startConsumer(connection *amqp.Connection, queue string, take int) error {
	channel, err := connection.Channel()
	if err != nil {
		return err
	}
	if _, err = channel.QueueDeclare(queue, true, false, false, false, amqp.Table{"x-queue-type": "quorum"}); err != nil {
		return err
	}
	if err = channel.Qos(2*take, 0, false); err != nil {
		return err
	}
	deliveries, err := channel.Consume(queue, "", false, false, false, false, nil)
	if err == nil {
		go consumeStream(r.ledger, take, deliveries,
			func(d amqp.Delivery) []byte { return d.Body },
			func(d amqp.Delivery) error { return d.Ack(true) })
	}
	return err
}

func (r *rabbit) send(b batch) {
	queues := r.queues[b.tenant()]
	for i := range b.count {
		message := amqp.Publishing{DeliveryMode: amqp.Persistent, Body: b.message(i)}
		r.ledger.failed(r.producers[b.tenant()].Publish("", queues[b.partition()%len(queues)], false, false, message))
	}
}

func (r *rabbit) removeQueues() error {
	for tenant, queues := range r.queues {
		for _, queue := range queues {
			if _, err := r.producers[tenant].QueueDelete(queue, false, false, false); err != nil {
				return err
			}
		}
	}
	return nil
}
