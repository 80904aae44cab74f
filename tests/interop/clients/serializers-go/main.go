// Confluent's serializers for Go; ../README.md has the protocol.
package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"os"
	"strings"

	"github.com/confluentinc/confluent-kafka-go/v2/kafka"
	"github.com/confluentinc/confluent-kafka-go/v2/schemaregistry"
	"github.com/confluentinc/confluent-kafka-go/v2/schemaregistry/serde"
	"github.com/confluentinc/confluent-kafka-go/v2/schemaregistry/serde/avrov2"
	"github.com/confluentinc/confluent-kafka-go/v2/schemaregistry/serde/jsonschema"
	"github.com/confluentinc/confluent-kafka-go/v2/schemaregistry/serde/protobuf"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/dynamicpb"
)

const header = "__value_schema_id"

type order struct {
	ID    int64            `avro:"id" json:"id"`
	Note  *string          `avro:"note" json:"note"`
	State string           `avro:"state" json:"state"`
	Lines []line           `avro:"lines" json:"lines"`
	Stock map[string]int32 `avro:"stock" json:"stock"`
}

type line struct {
	Item  string  `avro:"item" json:"item"`
	Price float64 `avro:"price" json:"price"`
}

type record struct {
	Value  []byte `json:"value"`
	Header []byte `json:"header"`
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

// newValue returns an empty order for the format.
func newValue(kind, path string) any {
	if kind != "protobuf" {
		return &order{Lines: []line{}, Stock: map[string]int32{}}
	}
	var set descriptorpb.FileDescriptorSet
	check(proto.Unmarshal(must(os.ReadFile(path)), &set))
	descriptor := must(must(protodesc.NewFiles(&set)).FindDescriptorByName("shop.Order"))
	return dynamicpb.NewMessage(descriptor.(protoreflect.MessageDescriptor))
}

func newSerializer(client schemaregistry.Client, kind string, place serde.SchemaIDSerializerFunc) serde.Serializer {
	latest := *serde.NewSerializerConfig()
	latest.AutoRegisterSchemas, latest.UseLatestVersion = false, true
	switch kind {
	case "avro":
		serializer := must(avrov2.NewSerializer(client, serde.ValueSerde, &avrov2.SerializerConfig{SerializerConfig: latest}))
		serializer.SchemaIDSerializer = place
		return serializer
	case "json":
		config := &jsonschema.SerializerConfig{SerializerConfig: latest, EnableValidation: true}
		serializer := must(jsonschema.NewSerializer(client, serde.ValueSerde, config))
		serializer.SchemaIDSerializer = place
		return serializer
	}
	serializer := must(protobuf.NewSerializer(client, serde.ValueSerde, protobuf.NewSerializerConfig()))
	serializer.SchemaIDSerializer = place
	return serializer
}

func newDeserializer(client schemaregistry.Client, kind string) serde.Deserializer {
	switch kind {
	case "avro":
		return must(avrov2.NewDeserializer(client, serde.ValueSerde, avrov2.NewDeserializerConfig()))
	case "json":
		return must(jsonschema.NewDeserializer(client, serde.ValueSerde, jsonschema.NewDeserializerConfig()))
	}
	return must(protobuf.NewDeserializer(client, serde.ValueSerde, protobuf.NewDeserializerConfig()))
}

func write(client schemaregistry.Client, kind, topic, path string, lines []string) {
	if kind != "protobuf" {
		schema := schemaregistry.SchemaInfo{SchemaType: strings.ToUpper(kind), Schema: string(must(os.ReadFile(path)))}
		must(client.Register(topic+"-value", schema, false))
	}
	for _, place := range []serde.SchemaIDSerializerFunc{serde.PrefixSchemaIDSerializer, serde.HeaderSchemaIDSerializer} {
		serializer := newSerializer(client, kind, place)
		for _, text := range lines {
			value := newValue(kind, path)
			if message, ok := value.(proto.Message); ok {
				check(protojson.Unmarshal([]byte(text), message))
			} else {
				check(json.Unmarshal([]byte(text), value))
			}
			headers, data, err := serializer.SerializeWithHeaders(topic, value)
			check(err)
			written := record{data, []byte{}}
			if len(headers) > 0 {
				written.Header = headers[0].Value
			}
			fmt.Println(string(must(json.Marshal(written))))
		}
	}
}

func read(client schemaregistry.Client, kind, topic, path string, lines []string) {
	deserializer := newDeserializer(client, kind)
	for _, text := range lines {
		var received record
		check(json.Unmarshal([]byte(text), &received))
		var headers []kafka.Header
		if len(received.Header) > 0 {
			headers = []kafka.Header{{Key: header, Value: received.Header}}
		}
		value := newValue(kind, path)
		check(deserializer.DeserializeWithHeadersInto(topic, headers, received.Value, value))
		if message, ok := value.(proto.Message); ok {
			fmt.Println(string(must(protojson.MarshalOptions{UseProtoNames: true}.Marshal(message))))
		} else {
			fmt.Println(string(must(json.Marshal(value))))
		}
	}
}

func main() {
	var lines []string
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		lines = append(lines, input.Text())
	}
	client := must(schemaregistry.NewClient(schemaregistry.NewConfig(os.Args[2])))
	run := map[string]func(schemaregistry.Client, string, string, string, []string){"write": write, "read": read}[os.Args[1]]
	run(client, os.Args[3], os.Args[4], os.Args[5], lines)
}
