// Package orders holds the code that the three programs share.
package orders

import (
	"encoding/json"
	"log"
	"os"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"
)

const Topic = "shop-orders"

type Order struct {
	ID       string `json:"id"`
	Customer string `json:"customer"`
	Cents    int    `json:"cents"`
}

var Cluster = kgo.SeedBrokers(strings.Split(os.Getenv("MOLDAU_BOOTSTRAP"), ",")...)

// Encode returns the id of the schema, followed by the order as JSON.
func Encode(order Order, schemaID int) []byte {
	return append(Must(new(sr.ConfluentHeader).AppendEncode(nil, schemaID, nil)), Must(json.Marshal(order))...)
}

func Decode(value []byte) (order Order) {
	_, text, err := new(sr.ConfluentHeader).DecodeID(value)
	Check(err)
	Check(json.Unmarshal(text, &order))
	return order
}

func Check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func Must[T any](value T, err error) T {
	Check(err)
	return value
}
