// The driver of sarama for faults, which ../sarama-faults-1.47 links to. ../README.md describes the calls.
package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"github.com/IBM/sarama"
)

const (
	retries = 100
	backoff = 250 * time.Millisecond
)

type session struct {
	name, topic string
	hasKeys     bool
	producer    sarama.AsyncProducer
	group       sarama.ConsumerGroup
	membership  atomic.Value // the latest sarama.ConsumerGroupSession
	records     chan string
}

func (s *session) configuration() *sarama.Config {
	config := sarama.NewConfig()
	config.Version = sarama.MaxVersion
	config.ClientID = s.name
	config.Net.ReadTimeout = requestTimeout
	return config
}

func (s *session) openProducer(mode string) (err error) {
	config := s.configuration()
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Producer.Return.Successes = true
	config.Producer.Flush.Frequency = linger
	config.Producer.Retry.Max, config.Producer.Retry.Backoff = retries, backoff
	config.Producer.Transaction.Retry.Max, config.Producer.Transaction.Retry.Backoff = retries, backoff
	if mode != "plain" {
		config.Producer.Idempotent, config.Net.MaxOpenRequests = true, 1
	}
	if mode == "transactional" {
		config.Producer.Transaction.ID = s.name
	}
	s.producer, err = sarama.NewAsyncProducer(bootstrap, config)
	return err
}

func (s *session) send(batches []string) (err error) {
	// The results are read meanwhile, because the producer takes no input while one of them waits.
	go func() {
		for _, batch := range batches {
			for number := range strings.SplitSeq(batch, ",") {
				message := &sarama.ProducerMessage{Topic: s.topic, Value: sarama.StringEncoder(s.name + "/" + number)}
				if s.hasKeys {
					message.Key = sarama.StringEncoder(number)
				}
				s.producer.Input() <- message
			}
			time.Sleep(batchPause)
		}
	}()
	for range strings.SplitSeq(strings.Join(batches, ","), ",") {
		select {
		case <-s.producer.Successes():
		case failure := <-s.producer.Errors():
			err = failure
		}
	}
	return err
}

func (s *session) begin() error { return s.producer.BeginTxn() }

// The offset is sent when the transaction is committed.
func (s *session) sendOffset(topic string) error {
	return s.producer.AddOffsetsToTxn(map[string][]*sarama.PartitionOffsetMetadata{topic: {{Offset: 1, LeaderEpoch: -1}}}, s.name)
}

func (s *session) end(commit bool) error {
	if commit {
		return s.producer.CommitTxn()
	}
	return s.producer.AbortTxn()
}

func (s *session) openConsumer(string) (err error) {
	config := s.configuration()
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	config.Consumer.Offsets.AutoCommit.Enable = false
	config.Consumer.Group.Session.Timeout = sessionTimeout
	config.Consumer.Group.Rebalance.Timeout = sessionTimeout * 3 / 2
	config.Consumer.Group.Heartbeat.Interval = time.Second
	if s.group, err = sarama.NewConsumerGroup(bootstrap, s.name, config); err != nil {
		return err
	}
	s.records = make(chan string, 1000)
	go func() {
		// Consume returns at each rebalance and at most errors, and applications call it again.
		for !errors.Is(s.group.Consume(context.Background(), []string{s.topic}, s), sarama.ErrClosedConsumerGroup) {
			time.Sleep(backoff)
		}
	}()
	return nil
}

func (s *session) Setup(membership sarama.ConsumerGroupSession) error {
	s.membership.Store(membership)
	return nil
}

func (s *session) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (s *session) ConsumeClaim(_ sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for each := range claim.Messages() {
		s.records <- fmt.Sprintf("%d:%s", each.Partition, each.Value)
	}
	return nil
}

func (s *session) poll() (records []string, err error) {
	time.Sleep(pollTime)
	for len(s.records) > 0 {
		records = append(records, <-s.records)
	}
	return records, nil
}

// Commit has no result and hides some errors, so the driver asks the coordinator whether it has worked.
func (s *session) commitOffset(offset int64) error {
	membership := s.membership.Load().(sarama.ConsumerGroupSession)
	membership.MarkOffset(s.topic, 0, offset, "")
	membership.Commit()
	admin, err := sarama.NewClusterAdmin(bootstrap, s.configuration())
	if err != nil {
		return err
	}
	defer admin.Close()
	offsets, err := admin.ListConsumerGroupOffsets(s.name, map[string][]int32{s.topic: {0}})
	if err != nil {
		return err
	}
	if block := offsets.GetBlock(s.topic, 0); block == nil || block.Offset != offset {
		return errors.New("the offset is not committed")
	}
	return nil
}

func (s *session) close() error {
	if s.producer != nil {
		return s.producer.Close()
	}
	if s.group != nil {
		return s.group.Close()
	}
	return nil
}
