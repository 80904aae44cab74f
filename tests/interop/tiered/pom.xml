<?xml version="1.0" encoding="UTF-8"?>
<!-- Names the jars of Apache Kafka with Aiven's plugin, which does not start in Kafka 4.4; nothing is built by this file. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>moldau</groupId>
  <artifactId>tiered</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <dependencies>
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka_2.13</artifactId>
      <version>4.3.1</version>
    </dependency>
    <dependency>
      <groupId>io.aiven</groupId>
      <artifactId>tiered-storage-for-apache-kafka-core</artifactId>
      <version>1.0.0</version>
    </dependency>
    <dependency>
      <groupId>io.aiven</groupId>
      <artifactId>tiered-storage-for-apache-kafka-storage-filesystem</artifactId>
      <version>1.0.0</version>
    </dependency>
    <dependency>
      <groupId>org.apache.logging.log4j</groupId>
      <artifactId>log4j-slf4j-impl</artifactId>
      <version>2.26.1</version>
    </dependency>
  </dependencies>
</project>
