# A cluster of three nodes, each broker and controller:
#
#   docker build -f docker/Dockerfile -t moldau .
#   docker compose -f docker/compose.yaml up -d
#   docker compose -f docker/compose.yaml exec node1 moldau cluster health
#
# Clients on this machine connect to localhost:9092, localhost:9094 and localhost:9096. The console of node 1 is at
# http://localhost:8080 and its schema registry at http://localhost:8081; the other nodes have 8180, 8181, 8280 and 8281.
# If METRICS_PASSWORD is set, /metrics on the ports 9644 to 9646 needs it, with the user `metrics`.
name: moldau

x-node: &node
  image: moldau
  configs:
    - source: cluster
      target: /etc/moldau/cluster.properties
  # The ids are those of the cluster and of the controllers' directories. Take new ones from 'moldau storage random-uuid' if
  # clients could confuse this cluster with another.
  command:
    - sh
    - -c
    - >-
      moldau storage format --ignore-formatted --config /etc/moldau/cluster.properties
      --cluster-id qhGz0UNmQ6Wg5F5tWEUjDA
      --initial-controllers 1@node1:19093:5CfiQGdNTkS8So5R1NmyiQ,2@node2:19093:MvDxzVmcRsaTz33bUuRU6A,3@node3:19093:07R5amHmR32VDA6jHkGbTA
      && exec moldau broker --config /etc/moldau/cluster.properties
  restart: unless-stopped
  stop_grace_period: 1m

x-environment: &environment
  MOLDAU_BOOTSTRAP: node1:19092,node2:19092,node3:19092
  METRICS_PASSWORD: ${METRICS_PASSWORD:-}

services:
  node1:
    <<: *node
    environment: { <<: *environment, NODE_ID: 1, CLIENT_PORT: 9092 }
    ports: ["127.0.0.1:9092:9092", "127.0.0.1:9644:9644", "127.0.0.1:8080:8080", "127.0.0.1:8081:8081"]
    volumes: ["node1:/var/lib/moldau"]
  node2:
    <<: *node
    environment: { <<: *environment, NODE_ID: 2, CLIENT_PORT: 9094 }
    ports: ["127.0.0.1:9094:9094", "127.0.0.1:9645:9644", "127.0.0.1:8180:8080", "127.0.0.1:8181:8081"]
    volumes: ["node2:/var/lib/moldau"]
  node3:
    <<: *node
    environment: { <<: *environment, NODE_ID: 3, CLIENT_PORT: 9096 }
    ports: ["127.0.0.1:9096:9096", "127.0.0.1:9646:9644", "127.0.0.1:8280:8080", "127.0.0.1:8281:8081"]
    volumes: ["node3:/var/lib/moldau"]

configs:
  cluster:
    file: cluster.properties

volumes:
  node1:
  node2:
  node3:
