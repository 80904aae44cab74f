# A driver file for the OpenMessaging Benchmark; see docs/operating/load-tests.md.
name: Moldau
driverClass: io.openmessaging.benchmark.driver.kafka.KafkaBenchmarkDriver
replicationFactor: 3

topicConfig: |
  min.insync.replicas=2

commonConfig: |
  bootstrap.servers=127.0.0.1:9092

producerConfig: |
  acks=all
  enable.idempotence=true
  linger.ms=1
  batch.size=131072

consumerConfig: |
  auto.offset.reset=earliest
  enable.auto.commit=true
