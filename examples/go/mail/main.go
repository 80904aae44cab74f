// Sends an e-mail for each order. Workers share a queue, which delivers an order again unless it is accepted.
package main

import (
	"context"
	"fmt"
	"os"
	"strconv"

	"github.com/twmb/franz-go/pkg/kgo"

	"shop/orders"
)

func main() {
	ctx := context.Background()
	queue := orders.Must(kgo.NewClient(orders.Cluster, kgo.ShareGroup("mail"), kgo.ConsumeTopics(orders.Topic)))
	defer queue.Close()
	for remaining := orders.Must(strconv.Atoi(os.Args[1])); remaining > 0; {
		fetches := queue.PollFetches(ctx)
		orders.Check(fetches.Err())
		for _, record := range fetches.Records() {
			order := orders.Decode(record.Value)
			fmt.Println("mailed", order.ID, "to", order.Customer)
			record.Ack(kgo.AckAccept) // AckRelease would retry it, AckReject give it up
			remaining--
		}
		orders.Check(queue.FlushAcks(ctx))
	}
}
