// Confluent's serializers for JavaScript; ../README.md has the protocol.
"use strict";

const fs = require("node:fs");
const protobuf = require("@bufbuild/protobuf");
const { FileDescriptorSetSchema } = require("@bufbuild/protobuf/wkt");
const registry = require("@confluentinc/schemaregistry");

const HEADER = "__value_schema_id";
const CLASSES = { avro: "Avro", json: "Json", protobuf: "Protobuf" };
const [command, url, kind, topic, path] = process.argv.slice(2);
const client = new registry.SchemaRegistryClient({ baseURLs: [url] });
const lines = fs.readFileSync(0, "utf8").trimEnd().split("\n").map((line) => JSON.parse(line));
const order =
  kind === "protobuf" &&
  protobuf.createFileRegistry(protobuf.fromBinary(FileDescriptorSetSchema, fs.readFileSync(path))).getMessage("shop.Order");

async function write() {
  if (!order) await client.register(`${topic}-value`, { schemaType: kind.toUpperCase(), schema: fs.readFileSync(path, "utf8") });
  for (const schemaIdSerializer of [registry.PrefixSchemaIdSerializer, registry.HeaderSchemaIdSerializer]) {
    const settings = { autoRegisterSchemas: Boolean(order), useLatestVersion: !order, schemaIdSerializer };
    const serializer = new registry[`${CLASSES[kind]}Serializer`](client, registry.SerdeType.VALUE, settings);
    if (order) serializer.registry.add(order);
    for (const value of lines) {
      const headers = {};
      const data = await serializer.serialize(topic, order ? protobuf.fromJson(order, value) : value, headers);
      console.log(JSON.stringify({ value: data.toString("base64"), header: headers[HEADER]?.toString("base64") ?? "" }));
    }
  }
}

async function read() {
  const deserializer = new registry[`${CLASSES[kind]}Deserializer`](client, registry.SerdeType.VALUE, {});
  for (const record of lines) {
    const headers = record.header ? { [HEADER]: Buffer.from(record.header, "base64") } : {};
    const value = await deserializer.deserialize(topic, Buffer.from(record.value, "base64"), headers);
    console.log(JSON.stringify(order ? protobuf.toJson(order, value, { useProtoFieldName: true }) : value));
  }
}

({ write, read })[command]().finally(() => client.close());
