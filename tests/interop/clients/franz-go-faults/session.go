// The driver of franz-go for faults. ../README.md describes the calls.
package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// franz-go sends only offsets that it has consumed, so a transactional producer is a member of a group on this topic.
const sourceTopic = "source"

var ctx = context.Background()

type session struct {
	name, topic  string
	hasKeys      bool
	client       *kgo.Client
	transactions *kgo.GroupTransactSession
}

func (s *session) options(more ...kgo.Opt) []kgo.Opt {
	return append(more, kgo.SeedBrokers(bootstrap...), kgo.ClientID(s.name), kgo.MetadataMinAge(time.Second),
		kgo.RequestTimeoutOverhead(requestTimeout/2), kgo.ProduceRequestTimeout(requestTimeout/2),
		kgo.ProducerLinger(linger), kgo.ProducerBatchCompression(kgo.NoCompression()))
}

func (s *session) groupOptions(topic string, more ...kgo.Opt) []kgo.Opt {
	return s.options(append(more, kgo.ConsumerGroup(s.name), kgo.ConsumeTopics(topic), kgo.DisableAutoCommit(),
		kgo.SessionTimeout(sessionTimeout), kgo.RebalanceTimeout(sessionTimeout*3/2), kgo.HeartbeatInterval(time.Second))...)
}

func (s *session) openProducer(mode string) (err error) {
	switch mode {
	case "plain":
		s.client, err = kgo.NewClient(s.options(kgo.DisableIdempotentWrite())...)
	case "idempotent":
		s.client, err = kgo.NewClient(s.options()...)
	default:
		s.transactions, err = kgo.NewGroupTransactSession(s.groupOptions(sourceTopic, kgo.TransactionalID(s.name))...)
		if err == nil {
			s.client = s.transactions.Client()
		}
	}
	return err
}

func (s *session) send(batches []string) error {
	results := kgo.AbortingFirstErrPromise(s.client)
	for _, batch := range batches {
		for number := range strings.SplitSeq(batch, ",") {
			record := &kgo.Record{Topic: s.topic, Value: []byte(s.name + "/" + number)}
			if s.hasKeys {
				record.Key = []byte(number)
			}
			s.client.Produce(ctx, record, results.Promise())
		}
		time.Sleep(batchPause)
	}
	return results.Err()
}

func (s *session) begin() error { return s.transactions.Begin() }

// The offset is sent when the transaction is committed.
func (s *session) sendOffset(string) error { return s.transactions.PollRecords(ctx, 1).Err() }

func (s *session) end(commit bool) error {
	isCommitted, err := s.transactions.End(ctx, kgo.TransactionEndTry(commit))
	if err == nil && commit && !isCommitted {
		return errors.New("the transaction was aborted")
	}
	return err
}

func (s *session) openConsumer(protocol string) (err error) {
	options := s.groupOptions(s.topic)
	if protocol == "consumer" {
		options = append(options, kgo.ServerSideBalancer(), kgo.Balancers(kgo.StickyBalancer()))
	}
	s.client, err = kgo.NewClient(options...)
	return err
}

func (s *session) poll() (records []string, err error) {
	limited, cancel := context.WithTimeout(ctx, pollTime)
	defer cancel()
	fetches := s.client.PollFetches(limited)
	fetches.EachRecord(func(each *kgo.Record) { records = append(records, fmt.Sprintf("%d:%s", each.Partition, each.Value)) })
	if len(records) > 0 || errors.Is(fetches.Err(), context.DeadlineExceeded) {
		return records, nil
	}
	return nil, fetches.Err()
}

func (s *session) commitOffset(offset int64) error {
	return s.client.CommitRecords(ctx, &kgo.Record{Topic: s.topic, Offset: offset - 1, LeaderEpoch: -1})
}

func (s *session) close() error {
	s.client.Close()
	return nil
}
