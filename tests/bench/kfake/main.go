// `serve NODES` runs kfake and prints its addresses. `first-record` reads addresses from its input, writes a record,
// reads it in a group, and prints a line. It starts before the broker, so its own start is not measured.
package main

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
)

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func serve(count string) {
	nodes, err := strconv.Atoi(count)
	check(err)
	cluster, err := kfake.NewCluster(kfake.NumBrokers(nodes), kfake.SeedTopics(1, "orders"))
	check(err)
	fmt.Printf("{\"bootstrap_servers\": %q}\n", strings.Join(cluster.ListenAddrs(), ","))
	select {}
}

func firstRecord() {
	fmt.Println("waiting")
	addresses, err := bufio.NewReader(os.Stdin).ReadString('\n')
	check(err)
	seeds := kgo.SeedBrokers(strings.Split(strings.TrimSpace(addresses), ",")...)
	producer, err := kgo.NewClient(seeds)
	check(err)
	check(producer.ProduceSync(context.Background(), &kgo.Record{Topic: "orders", Value: []byte("tea")}).FirstErr())
	consumer, err := kgo.NewClient(seeds, kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"))
	check(err)
	fetches := consumer.PollFetches(context.Background())
	check(fetches.Err())
	fmt.Println(string(fetches.Records()[0].Value))
}

func main() {
	if os.Args[1] == "serve" {
		serve(os.Args[2])
	}
	firstRecord()
}
