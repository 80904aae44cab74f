// A share consumer of franz-go that works as java/moldau/interop/ShareWorker.java does: `bootstrap group topic`.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func report(event string, record *kgo.Record) {
	fmt.Println(event, string(record.Value), time.Now().UnixMilli())
}

func outcome(record *kgo.Record) kgo.AckStatus {
	number, _ := strconv.Atoi(string(record.Value))
	switch rest := number % 100; {
	case rest == 7:
		return kgo.AckReject
	case rest == 9, rest == 11 && record.DeliveryCount() == 1:
		return kgo.AckRelease
	}
	return kgo.AckAccept
}

func main() {
	var hasFailed atomic.Bool
	client, err := kgo.NewClient(kgo.SeedBrokers(strings.Split(os.Args[1], ",")...), kgo.ShareGroup(os.Args[2]),
		kgo.ConsumeTopics(os.Args[3]), kgo.ShareMaxRecords(50), kgo.ShareMaxRecordsStrict(), kgo.FetchMaxWait(100*time.Millisecond),
		kgo.MetadataMinAge(100*time.Millisecond), kgo.ShareAckCallback(func(_ *kgo.Client, results kgo.ShareAckResults) {
			if !results.Ok() {
				hasFailed.Store(true)
			}
		}))
	if err != nil {
		log.Fatal(err)
	}
	for {
		var accepted []*kgo.Record
		hasFailed.Store(false)
		client.PollFetches(context.Background()).EachRecord(func(record *kgo.Record) {
			report("got", record)
			status := outcome(record)
			if status == kgo.AckAccept {
				report("accepting", record)
				accepted = append(accepted, record)
			}
			record.Ack(status)
		})
		if client.FlushAcks(context.Background()) == nil && !hasFailed.Load() {
			for _, record := range accepted {
				report("confirmed", record)
			}
		}
	}
}
