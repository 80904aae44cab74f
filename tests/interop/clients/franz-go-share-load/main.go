// Members of a share group that accept a number of records as fast as they can, for tests/bench/queues.py.
//
// Prints JSON: the seconds until the first record, and the records, bytes and seconds from the moment at which every
// member had one.
package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func main() {
	bootstrap := flag.String("bootstrap", "", "")
	group := flag.String("group", "", "")
	topic := flag.String("topic", "", "")
	members := flag.Int("members", 1, "")
	limit := flag.Int("limit", 0, "records per fetch; 0 for the default")
	count := flag.Int64("count", 1, "records to accept")
	flag.Parse()

	options := []kgo.Opt{kgo.SeedBrokers(*bootstrap), kgo.ShareGroup(*group), kgo.ConsumeTopics(*topic),
		kgo.ShareAckCallback(func(_ *kgo.Client, results kgo.ShareAckResults) {
			if !results.Ok() {
				log.Fatalf("an acknowledgement has failed: %v", results)
			}
		})}
	if *limit > 0 {
		options = append(options, kgo.ShareMaxRecords(int32(*limit)), kgo.ShareMaxRecordsStrict())
	}
	var records, bytes atomic.Int64
	var joined sync.WaitGroup
	joined.Add(*members)
	firsts, done := make(chan time.Time, *members), make(chan struct{}, *members)
	started := time.Now()
	for range *members {
		client, err := kgo.NewClient(options...)
		if err != nil {
			log.Fatal(err)
		}
		go func() {
			// A poll accepts the records of the one before.
			for client.PollFetches(context.Background()).NumRecords() == 0 {
			}
			firsts <- time.Now()
			joined.Done()
			joined.Wait()
			for records.Load() < *count {
				var size int64
				fetches := client.PollFetches(context.Background())
				fetches.EachRecord(func(record *kgo.Record) {
					if record.DeliveryCount() != 1 {
						log.Fatalf("offset %d is delivered again", record.Offset)
					}
					size += int64(len(record.Value))
				})
				bytes.Add(size)
				records.Add(int64(fetches.NumRecords()))
			}
			done <- struct{}{}
		}()
	}
	joined.Wait()
	began := time.Now()
	<-done
	fmt.Printf(`{"first": %f, "records": %d, "bytes": %d, "seconds": %f}`+"\n", (<-firsts).Sub(started).Seconds(),
		records.Load(), bytes.Load(), time.Since(began).Seconds())
}
