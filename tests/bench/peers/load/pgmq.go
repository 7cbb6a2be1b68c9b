package main

import (
	"context"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
)

// pollPause follows a read that was not full. Polling more often takes CPU from the producers.
const pollPause = 50 * time.Millisecond

// pgmq drives a queue and a polling consumer for each tenant, without partitions. Every send, read and
// delete is a transaction of one prepared statement.
type pgmq struct {
	*options
	ledger  *ledger
	pool    *pgxpool.Pool
	batches chan<- batch
	ending  atomic.Bool
	polling sync.WaitGroup
}

func openPgmq(o *options, l *ledger) (driver, error) {
	url := "postgres://peers:" + os.Getenv("PEERS_PASSWORD") + "@" + o.address + "/postgres?pool_max_conns=20"
	pool, err := pgxpool.New(context.Background(), url)
	if err != nil {
		return nil, err
	}
	p := &pgmq{options: o, ledger: l, pool: pool}
	schema, err := os.ReadFile(o.pgmqSQL)
	if err != nil {
		return nil, err
	}
	// The plain CREATE fails in a database that already uses pgmq, whose schema removeQueues would drop.
	if err = p.exec("CREATE SCHEMA pgmq;\n" + string(schema)); err != nil {
		return nil, err
	}
	for tenant := range tenants {
		if err = p.exec("SELECT pgmq.create($1)", o.queue(tenant)); err != nil {
			return nil, err
		}
		p.polling.Go(func() {
			for !p.ending.Load() && !l.failed(p.poll(o.queue(tenant))) {
			}
		})
	}
	p.batches = startProducers(l, max(4, 16/o.batch), func() func(batch) error { return p.insert })
	return p, nil
}

func (p *pgmq) exec(sql string, arguments ...any) error {
	_, err := p.pool.Exec(context.Background(), sql, arguments...)
	return err
}

func (p *pgmq) send(b batch) { p.batches <- b }

func (p *pgmq) insert(b batch) error {
	if b.count == 1 {
		return p.exec("SELECT pgmq.send($1, $2::jsonb)", p.queue(b.tenant()), b.message(0))
	}
	messages := make([][]byte, b.count)
	for i := range messages {
		messages[i] = b.message(i)
	}
	return p.exec("SELECT pgmq.send_batch($1, $2::jsonb[])", p.queue(b.tenant()), messages)
}

func (p *pgmq) poll(queue string) error {
	// CollectRows also returns the error of Query.
	rows, _ := p.pool.Query(context.Background(), "SELECT msg_id, message FROM pgmq.read($1, 30, $2)", queue, p.take)
	ids, err := pgx.CollectRows(rows, func(row pgx.CollectableRow) (id int64, err error) {
		p.ledger.delivered(row.RawValues()[1])
		err = row.Scan(&id, nil)
		return id, err
	})
	if len(ids) > 0 {
		err = p.exec("SELECT pgmq.delete($1, $2::bigint[])", queue, ids)
	}
	if len(ids) < p.take {
		time.Sleep(pollPause)
	}
	return err
}

func (p *pgmq) removeQueues() error {
	p.ending.Store(true)
	p.polling.Wait()
	return p.exec("DROP SCHEMA pgmq CASCADE")
}
