// Writes exactly one invoice for each order: a transaction commits the invoice and the group's offset together.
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
	session := orders.Must(kgo.NewGroupTransactSession(orders.Cluster, kgo.TransactionalID(os.Getenv("BILLING_ID")),
		kgo.ConsumerGroup("billing"), kgo.ConsumeTopics(orders.Topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.Balancers(kgo.RangeBalancer()))) // the clients for Python and Java offer it too
	defer session.Close()
	for remaining := orders.Must(strconv.Atoi(os.Args[1])); remaining > 0; {
		fetches := session.PollRecords(ctx, 1)
		orders.Check(fetches.Err())
		for _, record := range fetches.Records() {
			order := orders.Decode(record.Value)
			invoice := fmt.Appendf(nil, "%s %d", order.ID, order.Cents)
			orders.Check(session.Begin())
			sent := session.ProduceSync(ctx, &kgo.Record{Topic: "shop-invoices", Key: record.Key, Value: invoice})
			orders.Check(sent.FirstErr())
			// After a rebalance the session aborts, and the order is read again.
			if isCommitted := orders.Must(session.End(ctx, kgo.TryCommit)); isCommitted {
				fmt.Println("billed", order.ID)
				remaining--
			}
		}
	}
}
