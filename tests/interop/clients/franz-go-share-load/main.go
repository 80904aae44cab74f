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

// Returns the poll of a consumer with default settings. A poll accepts the records of the one before.
func newConsumer(bootstrap, group, topic string) func() (int64, int64) {
	client, err := kgo.NewClient(kgo.SeedBrokers(bootstrap), kgo.ShareGroup(group), kgo.ConsumeTopics(topic),
		kgo.ShareAckCallback(func(_ *kgo.Client, results kgo.ShareAckResults) {
			if !results.Ok() {
				log.Fatalf("an acknowledgement has failed: %v", results)
			}
		}))
	check(err)
	return func() (records, bytes int64) {
		client.PollFetches(context.Background()).EachRecord(func(record *kgo.Record) {
			records++
			bytes += int64(len(record.Value))
		})
		return records, bytes
	}
}

func main() {
	bootstrap := flag.String("bootstrap", "", "")
	group := flag.String("group", "", "")
	topic := flag.String("topic", "", "")
	members := flag.Int("members", 1, "")
	limit := flag.Int("limit", 0, "records per fetch of members that send bare requests; 0 for franz-go's consumers")
	count := flag.Int64("count", 1, "records to accept")
	duration := flag.Duration("duration", time.Hour, "after which fewer are enough")
	flag.Parse()

	var records, bytes atomic.Int64
	var joined sync.WaitGroup
	joined.Add(*members)
	firsts, done := make(chan time.Time, *members), make(chan struct{}, *members)
	start := make(chan struct{})
	started := time.Now()
	for number := range *members {
		go func() {
			var poll func() (int64, int64)
			if *limit > 0 {
				poll = newBareMember(*bootstrap, *group, *topic, number, int32(*limit)).poll
			} else {
				poll = newConsumer(*bootstrap, *group, *topic)
			}
			for got, _ := poll(); got == 0; got, _ = poll() {
			}
			firsts <- time.Now()
			joined.Done()
			// It works slowly meanwhile, because its locks could keep the others from their first records.
			for isWaiting := true; isWaiting; {
				select {
				case <-start:
					isWaiting = false
				case <-time.After(250 * time.Millisecond):
					poll()
				}
			}
			for end := time.Now().Add(*duration); records.Load() < *count && time.Now().Before(end); {
				got, size := poll()
				bytes.Add(size)
				records.Add(got)
			}
			done <- struct{}{}
		}()
	}
	joined.Wait()
	began := time.Now()
	close(start)
	<-done
	fmt.Printf(`{"first": %f, "records": %d, "bytes": %d, "seconds": %f}`+"\n", (<-firsts).Sub(started).Seconds(),
		records.Load(), bytes.Load(), time.Since(began).Seconds())
}
