# The pods of this configuration run in kubernetes_test.py.
tls: {secretName: tls}
auth: {secretName: logins}
separateControllers: {enabled: true}
external: {type: NodePort}
rack: {enabled: true}
storage:
  additional: [{name: disk2, size: 100Gi}]
registry: {enabled: true}
console: {enabled: true}
networkPolicy: {enabled: true}
userId: 4711
config:
  moldau.shards: 1
apply:
  topics:
    - {name: orders, partitions: 6, replicas: 3, config: {retention.ms: 86400000000}}
    - {name: salaries, partitions: 1, replicas: 3}
  users:
    - {name: alice, secretName: users, key: alice}
    - {name: stranger, secretName: users}
  acls:
    - {principal: "User:alice", topic: orders, operations: [Read, Write, Describe]}
  quotas:
    - {user: alice, limits: {producer_byte_rate: 10485760}}
  schemas:
    - {subject: orders-value, type: AVRO, schema: '{"type": "string"}'}
