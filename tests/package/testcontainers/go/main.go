// client image variant value: starts the image by the Kafka module, produces the value and prints it as consumed.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"time"

	"github.com/testcontainers/testcontainers-go"
	"github.com/testcontainers/testcontainers-go/modules/kafka"
	"github.com/twmb/franz-go/pkg/kgo"
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	image, variant, value := os.Args[1], os.Args[2], os.Args[3]
	ctx, cancel := context.WithTimeout(context.Background(), 80*time.Second)
	defer cancel()
	var options []testcontainers.ContainerCustomizer
	if variant == "cluster-id" {
		options = append(options, kafka.WithClusterID("test-cluster"))
	}
	container, err := kafka.Run(ctx, image, options...)
	check(err)
	brokers, err := container.Brokers(ctx)
	check(err)
	client, err := kgo.NewClient(kgo.SeedBrokers(brokers...), kgo.AllowAutoTopicCreation(),
		kgo.ConsumerGroup("readers"))
	check(err)
	check(client.ProduceSync(ctx, &kgo.Record{Topic: "greetings", Value: []byte(value)}).FirstErr())
	client.AddConsumeTopics("greetings")
	fetches := client.PollFetches(ctx)
	check(fetches.Err())
	fetches.EachRecord(func(record *kgo.Record) { fmt.Printf("consumed %s\n", record.Value) })
	client.Close()
	check(container.Terminate(ctx, testcontainers.StopTimeout(0)))
}
