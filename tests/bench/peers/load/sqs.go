package main

import (
	"bytes"
	"cmp"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"strings"
	"time"
)

const sqsBatchMax = 10

// sqs drives a cell's proxy with signed calls in the JSON protocol of SQS: a standard queue
// for each tenant, and sends, waiting receives and deletes that each carry at most one batch.
type sqs struct {
	*options
	ledger    *ledger
	pairs     [tenants]sqsPair
	queueURLs [tenants]string
	producers [tenants]chan<- batch
}

type sqsPair struct {
	ID     string `json:"access_key_id"`
	Secret string `json:"secret_access_key"`
}

func openSQS(o *options, l *ledger) (driver, error) {
	if err := within("batch", o.batch, 1, sqsBatchMax); err != nil {
		return nil, err
	}
	s := &sqs{options: o, ledger: l}
	if err := s.findPairs(); err != nil {
		return nil, err
	}
	for tenant := range tenants {
		answer, err := s.client(tenant).call("CreateQueue", fmt.Appendf(nil, `{"QueueName":%q}`, o.queue(tenant)))
		if err != nil {
			return nil, err
		}
		url, _ := between(answer, `"QueueUrl":"`, '"')
		s.queueURLs[tenant] = string(url)
		// A consumer makes two calls for each one of a producer.
		connections := cmp.Or(o.connections, max(16, 32/o.batch))
		for range 2 * connections {
			go func() { l.failed(s.consume(tenant)) }()
		}
		s.producers[tenant] = startProducers(l, connections, func() func(batch) error { return s.producer(tenant) })
	}
	return s, nil
}

// findPairs asks a cell for its tenants' pairs.
func (s *sqs) findPairs() error {
	s.system = "proxy"
	cell := &queen{options: s.options}
	if err := cell.readHome(); err != nil {
		return err
	}
	for tenant := range s.pairs {
		answer, err := cell.connection(tenant).call("POST /api/v1/sqs/credentials", nil)
		if err == nil {
			err = json.Unmarshal(answer, &s.pairs[tenant])
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (s *sqs) send(b batch) { s.producers[b.tenant()] <- b }

func (s *sqs) producer(tenant int) func(batch) error {
	c := s.client(tenant)
	var body []byte
	return func(b batch) error {
		bodies := make([][]byte, b.count)
		for i := range bodies {
			bodies[i] = bytes.ReplaceAll(b.message(i), []byte(`"`), []byte(`\"`))
		}
		var action string
		action, body = s.request(body[:0], "SendMessage", tenant, "MessageBody", bodies)
		answer, err := c.call(action, body)
		if err == nil && bytes.Count(answer, []byte(`"MessageId"`)) != b.count {
			return fmt.Errorf("a send was refused: %.300s", answer)
		}
		return err
	}
}

// consume looks for stamps and handles without a JSON parser, which would take more CPU than the server.
func (s *sqs) consume(tenant int) error {
	c := s.client(tenant)
	receive := fmt.Appendf(nil, `{"QueueUrl":%q,"MaxNumberOfMessages":%d,"WaitTimeSeconds":5}`, s.queueURLs[tenant], s.batch)
	var body []byte
	for {
		answer, err := c.call("ReceiveMessage", receive)
		if err != nil {
			return err
		}
		for _, message := range bytes.Split(answer, []byte(`"Body":"`))[1:] {
			s.ledger.delivered(message)
		}
		handles := bytes.Split(answer, []byte(`"ReceiptHandle":"`))[1:]
		if len(handles) == 0 {
			continue
		}
		for i := range handles {
			handles[i], _, _ = bytes.Cut(handles[i], []byte(`"`))
		}
		var action string
		action, body = s.request(body[:0], "DeleteMessage", tenant, "ReceiptHandle", handles)
		if answer, err = c.call(action, body); err != nil {
			return err
		}
		if bytes.Contains(answer, []byte(`"SenderFault"`)) {
			return fmt.Errorf("a delete was refused: %.300s", answer)
		}
	}
}

// request appends the body of an action on these values, and names the action or its batch form.
func (s *sqs) request(to []byte, action string, tenant int, field string, values [][]byte) (string, []byte) {
	to = fmt.Appendf(to, `{"QueueUrl":"%s",`, s.queueURLs[tenant])
	if s.batch == 1 {
		return action, fmt.Appendf(to, `"%s":"%s"}`, field, values[0])
	}
	to = append(to, `"Entries":[`...)
	for i, value := range values {
		to = fmt.Appendf(to, `{"Id":"%d","%s":"%s"},`, i, field, value)
	}
	return action + "Batch", append(to[:len(to)-1], "]}"...)
}

func (s *sqs) removeQueues() error {
	for tenant, url := range s.queueURLs {
		if _, err := s.client(tenant).call("DeleteQueue", fmt.Appendf(nil, `{"QueueUrl":%q}`, url)); err != nil {
			return err
		}
	}
	return nil
}

// An sqsClient signs the calls of one connection. The AWS SDK would take more CPU than the servers do.
type sqsClient struct {
	connection
	pair       sqsPair
	scope      string
	signingKey []byte
}

func (s *sqs) client(tenant int) *sqsClient {
	c := &sqsClient{pair: s.pairs[tenant]}
	c.address, c.contentType = s.address, "application/x-amz-json-1.0"
	return c
}

func (c *sqsClient) call(action string, body []byte) ([]byte, error) {
	const signedHeaders = "host;x-amz-date;x-amz-target"
	now := time.Now().UTC().Format("20060102T150405Z")
	if day := now[:len("20060102")]; !strings.HasPrefix(c.scope, day) {
		c.scope, c.signingKey = day+"/us-east-1/sqs/aws4_request", []byte("AWS4"+c.pair.Secret)
		for part := range strings.SplitSeq(c.scope, "/") {
			c.signingKey = hmacSHA256(c.signingKey, []byte(part))
		}
	}
	headers := "host:" + c.address + "\nx-amz-date:" + now + "\nx-amz-target:AmazonSQS." + action + "\n"
	request := sha256.Sum256(fmt.Appendf(nil, "POST\n/\n\n%s\n%s\n%x", headers, signedHeaders, sha256.Sum256(body)))
	signature := hmacSHA256(c.signingKey, fmt.Appendf(nil, "AWS4-HMAC-SHA256\n%s\n%s\n%x", now, c.scope, request))
	c.headers = fmt.Sprintf("%sAuthorization: AWS4-HMAC-SHA256 Credential=%s/%s, SignedHeaders=%s, Signature=%x",
		strings.ReplaceAll(headers, "\n", "\r\n"), c.pair.ID, c.scope, signedHeaders, signature)
	return c.connection.call("POST /", body)
}

func hmacSHA256(key, text []byte) []byte {
	mac := hmac.New(sha256.New, key)
	mac.Write(text)
	return mac.Sum(nil)
}
