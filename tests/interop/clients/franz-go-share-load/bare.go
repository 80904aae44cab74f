package main

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"log"
	"net"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A member of one partition that only sends ShareFetch requests. Each accepts the records of the one before.
type bareMember struct {
	connection net.Conn
	request    *kmsg.ShareFetchRequest
	buffer     []byte
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// Returns the id of the topic once the member is assigned to it.
func join(bootstrap, group, topic, member string) [16]byte {
	client, err := kgo.NewClient(kgo.SeedBrokers(bootstrap))
	check(err)
	defer client.Close()
	request := kmsg.NewPtrShareGroupHeartbeatRequest()
	request.GroupID, request.MemberID, request.SubscribedTopicNames = group, member, []string{topic}
	for ; ; time.Sleep(200 * time.Millisecond) {
		response, err := request.RequestWith(context.Background(), client)
		if err != nil || response.ErrorCode != 0 {
			continue
		}
		request.MemberEpoch = response.MemberEpoch
		if response.Assignment != nil && len(response.Assignment.TopicPartitions) > 0 {
			return response.Assignment.TopicPartitions[0].TopicID
		}
	}
}

func newBareMember(bootstrap, group, topic string, number int, limit int32) *bareMember {
	member := fmt.Sprint("member-", number)
	request := kmsg.NewPtrShareFetchRequest()
	request.Version, request.GroupID, request.MemberID = 2, &group, &member
	// Apache Kafka's work for a fetch grows with MaxBytes, so this is its best case.
	request.MaxWaitMillis, request.MinBytes, request.MaxBytes = 500, 1, 4096
	request.MaxRecords, request.BatchSize, request.ShareAcquireMode = limit, limit, 1
	request.Topics = []kmsg.ShareFetchRequestTopic{
		{TopicID: join(bootstrap, group, topic, member), Partitions: make([]kmsg.ShareFetchRequestTopicPartition, 1)}}
	connection, err := net.Dial("tcp", bootstrap)
	check(err)
	return &bareMember{connection: connection, request: request}
}

func (m *bareMember) exchange() *kmsg.ShareFetchResponse {
	const headerBytes = 5
	m.buffer = kmsg.NewRequestFormatter().AppendRequest(m.buffer[:0], m.request, 0)
	_, err := m.connection.Write(m.buffer)
	check(err)
	_, err = io.ReadFull(m.connection, m.buffer[:4])
	check(err)
	m.buffer = append(m.buffer[:0], make([]byte, binary.BigEndian.Uint32(m.buffer))...)
	_, err = io.ReadFull(m.connection, m.buffer)
	check(err)
	response := m.request.ResponseKind().(*kmsg.ShareFetchResponse)
	check(response.ReadFrom(m.buffer[headerBytes:]))
	return response
}

func (m *bareMember) poll() (records, bytes int64) {
	response := m.exchange()
	m.request.ShareSessionEpoch++
	if response.ErrorCode != 0 {
		log.Fatalf("ShareFetch has error %d", response.ErrorCode)
	}
	accepts := &m.request.Topics[0].Partitions[0].AcknowledgementBatches
	*accepts = nil
	for _, topic := range response.Topics {
		partition := topic.Partitions[0]
		if partition.ErrorCode != 0 || partition.AcknowledgeErrorCode != 0 {
			log.Fatalf("the partition has errors %d and %d", partition.ErrorCode, partition.AcknowledgeErrorCode)
		}
		bytes += int64(len(partition.Records))
		for _, acquired := range partition.AcquiredRecords {
			records += acquired.LastOffset - acquired.FirstOffset + 1
			*accepts = append(*accepts, kmsg.ShareFetchRequestTopicPartitionAcknowledgementBatch{
				FirstOffset: acquired.FirstOffset, LastOffset: acquired.LastOffset, AcknowledgeTypes: []int8{1}})
		}
	}
	return records, bytes
}
