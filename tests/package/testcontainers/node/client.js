// client.js image variant value [key store]: starts the image by the Kafka module, produces the value and prints it as consumed.
const fs = require("node:fs");
const { KafkaContainer } = require("@testcontainers/kafka");
const { Kafka, logLevel } = require("kafkajs");

const SECURE_PORT = 9096;

async function main(image, variant, value, keyStore) {
  // Podman 4.3 reports the ports that an image exposes as bindings, and Testcontainers waits until all bindings are published.
  const container = new KafkaContainer(image).withExposedPorts(9092, 9644);
  let port = 9093;
  let security = {};
  if (variant === "kraft") container.withKraft();
  if (variant === "sasl") {
    container.withSaslSslListener({
      port: SECURE_PORT,
      sasl: { mechanism: "SCRAM-SHA-512", user: { name: "alice", password: "secret" } },
      keystore: { content: fs.readFileSync(`${keyStore}/node.p12`), passphrase: "changeit" },
    });
    port = SECURE_PORT;
    security = {
      ssl: { ca: fs.readFileSync(`${keyStore}/ca.crt`) },
      sasl: { mechanism: "scram-sha-512", username: "alice", password: "secret" },
    };
  }
  const started = await container.start();
  const brokers = [`${started.getHost()}:${started.getMappedPort(port)}`];
  const kafka = new Kafka({ brokers, logLevel: logLevel.NOTHING, ...security });
  const producer = kafka.producer();
  await producer.connect();
  await producer.send({ topic: "greetings", messages: [{ value }] });
  await producer.disconnect();
  const consumer = kafka.consumer({ groupId: "readers", maxWaitTimeInMs: 100 });
  await consumer.subscribe({ topic: "greetings", fromBeginning: true });
  const record = await new Promise((resolve, reject) => {
    consumer.run({ eachMessage: async ({ message }) => resolve(message) }).catch(reject);
  });
  console.log(`consumed ${record.value}`);
  await consumer.disconnect();
  await started.stop();
}

main(...process.argv.slice(2));
