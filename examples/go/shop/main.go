// Sends orders. The customer is the key, so the orders of one customer stay in sequence.
package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"strconv"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"

	"shop/orders"
)

func main() {
	ctx := context.Background()
	customers := []string{"ada", "bob", "cy"}
	registry := orders.Must(sr.NewClient(sr.URLs(os.Getenv("MOLDAU_REGISTRY"))))
	latest := orders.Must(registry.SchemaByVersion(ctx, orders.Topic+"-value", -1))
	producer := orders.Must(kgo.NewClient(orders.Cluster))
	defer producer.Close()
	for number := range orders.Must(strconv.Atoi(os.Args[1])) {
		order := orders.Order{ID: rand.Text(), Customer: customers[number%3], Cents: 1000 + number}
		record := &kgo.Record{Topic: orders.Topic, Key: []byte(order.Customer), Value: orders.Encode(order, latest.ID)}
		orders.Check(producer.ProduceSync(ctx, record).FirstErr())
		fmt.Println("ordered", order.ID)
	}
}
