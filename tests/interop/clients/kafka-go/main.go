// segmentio/kafka-go; what the subcommands take and print is in ../README.md.
package main

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"time"

	"github.com/segmentio/kafka-go"
)

func check(err error) {
	if err != nil {
		fmt.Println("trouble", err)
		os.Exit(1)
	}
}

func write(broker, topic, codec string, keys []string) {
	writer := &kafka.Writer{
		Addr: kafka.TCP(broker), Topic: topic, RequiredAcks: kafka.RequireAll, Balancer: &kafka.Hash{},
		BatchTimeout: 10 * time.Millisecond,
	}
	check(writer.Compression.UnmarshalText([]byte(codec)))
	var messages []kafka.Message
	for _, key := range keys {
		messages = append(messages, kafka.Message{Key: []byte(key), Value: []byte("value-" + key)})
	}
	check(writer.WriteMessages(context.Background(), messages...))
	check(writer.Close())
}

func take(broker, topic, group string, count int) {
	reader := kafka.NewReader(kafka.ReaderConfig{
		Brokers: []string{broker}, Topic: topic, GroupID: group, MaxWait: 200 * time.Millisecond,
	})
	for range count {
		message, err := reader.ReadMessage(context.Background())
		check(err)
		fmt.Println("record", string(message.Key), string(message.Value))
	}
	check(reader.Close())
}

func main() {
	command, broker, words := os.Args[1], os.Args[2], os.Args[3:]
	switch command {
	case "write":
		write(broker, words[0], words[1], words[2:])
	case "take":
		count, err := strconv.Atoi(words[2])
		check(err)
		take(broker, words[0], words[1], count)
	default:
		check(fmt.Errorf("unknown subcommand %s", command))
	}
	fmt.Println("done")
}
