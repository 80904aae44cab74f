// The driver of KafkaJS for faults. ../README.md describes the calls.
'use strict'

const readline = require('node:readline')
const { setTimeout: sleep } = require('node:timers/promises')
const { Kafka, logLevel } = require('kafkajs')

const brokers = process.argv[2].split(',')
const [timeoutMs, sessionMs] = process.argv.slice(3).map(Number)
const retry = { initialRetryTime: 100, maxRetryTime: 1000, retries: 100 }

class Session {
  constructor(name) {
    this.name = name
    const timeouts = { requestTimeout: timeoutMs, connectionTimeout: timeoutMs }
    this.kafka = new Kafka({ clientId: name, brokers, retry, ...timeouts, logLevel: logLevel.NOTHING })
  }

  async producer(mode, topic, keys) {
    this.topic = topic
    this.hasKeys = keys === 'keys'
    const transactionalId = mode === 'transactional' ? this.name : undefined
    this.client = this.kafka.producer({ idempotent: mode !== 'plain', transactionalId, retry })
    await this.client.connect()
  }

  async send(...batches) {
    for (const batch of batches) {
      const messages = batch.split(',').map(number => ({ key: this.hasKeys ? number : null, value: `${this.name}/${number}` }))
      await (this.transaction ?? this.client).send({ topic: this.topic, messages })
    }
  }

  async begin() {
    this.transaction = await this.client.transaction()
  }

  async 'send-offset'(topic) {
    await this.transaction.sendOffsets({ consumerGroupId: this.name, topics: [{ topic, partitions: [{ partition: 0, offset: '1' }] }] })
  }

  async commit() {
    await this.transaction.commit()
  }

  async abort() {
    await this.transaction.abort()
  }

  async consumer(protocol, topic) {
    this.topic = topic
    this.records = []
    const timeouts = { sessionTimeout: sessionMs, rebalanceTimeout: 1.5 * sessionMs, heartbeatInterval: 1000, maxWaitTimeInMs: 500 }
    this.client = this.kafka.consumer({ groupId: this.name, ...timeouts, retry })
    this.client.on(this.client.events.CRASH, ({ payload }) => {
      if (!payload.restart) this.error = payload.error
    })
    await this.client.connect()
    await this.client.subscribe({ topics: [topic], fromBeginning: true })
    const eachMessage = async ({ partition, message }) => this.records.push(`${partition}:${message.value}`)
    await this.client.run({ autoCommit: false, eachMessage })
  }

  async poll() {
    if (this.records.length === 0) await sleep(500)
    if (this.error) throw this.error
    return this.records.splice(0)
  }

  async 'commit-offset'(offset) {
    await this.client.commitOffsets([{ topic: this.topic, partition: 0, offset }])
  }

  async close() {
    await this.client.disconnect()
  }
}

// KafkaJS leaves some rejections unhandled when a connection breaks. They must not end the other sessions.
process.on('unhandledRejection', error => console.log('unhandled', String(error)))

const sessions = new Map()
const input = readline.createInterface({ input: process.stdin })
input.on('close', () => process.exit(0))
input.on('line', async line => {
  const [name, verb, ...words] = line.split(' ')
  try {
    if (verb === 'producer' || verb === 'consumer') sessions.set(name, new Session(name))
    console.log([name, 'ok'].concat((await sessions.get(name)[verb](...words)) ?? []).join(' '))
  } catch (error) {
    console.log(name, 'failed', String(error).replace(/\s+/g, ' '))
  }
})
console.log('ready')
