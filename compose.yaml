# Local development: `docker compose up -d` starts one Broker and the Console. The data lives in a named volume.
#
#   4150 NSQ, 4151 HTTP   on loopback; RUSTQUEUE_BIND=0.0.0.0 opens them to other machines, without authentication
#   4180 the Console      always on loopback
#
# Workers can receive messages on port 4151 too, unless RUSTQUEUE_QUEUE_HTTP_CONSUMERS=false.
# With RUSTQUEUE_SECURITY_OPEN_BODIES=true, `peek` and the list of dead letters show bodies to everybody who reaches a Broker.
#
# `docker compose up -d proxy` starts a cluster instead: three Brokers, two discoveries on ports 4161 and 4163, and the producer proxy in front of the
# Brokers on 4150 and 4151. Those two ports of discovery name the Brokers for consumers in containers of the same network. A consumer on
# the host looks them up at 127.0.0.1:4162 and 127.0.0.1:4164 instead, which lead it to the Brokers' NSQ ports 4351 to 4353 on loopback.
# `docker compose --profile cluster up -d` starts both, with the proxy on 4250 and 4251.
# `docker compose --profile cluster --profile proxy down` stops everything.

# By default, a Broker refuses publishes on a disk that is 85 % full. A developer's disk often is, so these limits replace the
# defaults. Remove them in production.
x-development-disk-limits: &development-disk-limits
  RUSTQUEUE_DISK_HIGH_WATERMARK_PERCENT: "100"
  RUSTQUEUE_DISK_LOW_WATERMARK_PERCENT: "99"
  RUSTQUEUE_MIN_FREE_BYTES: "67108864"

x-broker-environment: &broker-environment
  <<: *development-disk-limits
  # Only a new volume gets this by default, and workers also pull from those of earlier releases.
  RUSTQUEUE_QUEUE_HTTP_CONSUMERS: ${RUSTQUEUE_QUEUE_HTTP_CONSUMERS:-true}
  RUSTQUEUE_SECURITY_OPEN_BODIES: ${RUSTQUEUE_SECURITY_OPEN_BODIES:-false}

x-broker: &broker
  image: rustqueue:dev
  pull_policy: never
  profiles: [cluster, proxy]
  command: ["--config", "/etc/rustqueue/rustqueue.toml"]
  restart: unless-stopped
  stop_grace_period: 45s

# A Channel whose consumers are away then misses nothing on a Broker that gets the Topic later (docs/reference/cluster.md).
x-cluster-environment: &cluster-environment
  <<: *broker-environment
  RUSTQUEUE_BROKER_DISCOVERY_URLS: http://discovery:4161,http://discovery-2:4161

services:
  rustqueue:
    image: rustqueue:dev
    build: .
    pull_policy: build  # so that a newer clone does not run an older image
    command: ["--config", "/etc/rustqueue/rustqueue.toml"]
    environment:
      <<: *broker-environment
      RUST_LOG: ${RUST_LOG:-info}
    ports:
      - "${RUSTQUEUE_BIND:-127.0.0.1}:4150:4150"
      - "${RUSTQUEUE_BIND:-127.0.0.1}:4151:4151"
    volumes:
      - rustqueue-data:/data
      - ./rustqueued.example.toml:/etc/rustqueue/rustqueue.toml:ro
    healthcheck:
      test: ["CMD", "curl", "-fsS", "http://127.0.0.1:4151/v1/health"]
      interval: 2s
      timeout: 1s
      retries: 20
    restart: unless-stopped
    stop_grace_period: 45s
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    ulimits:
      nofile: 65536
  console:
    image: rustqueue:dev
    pull_policy: never
    depends_on: [rustqueue]
    entrypoint: ["/usr/local/bin/rustqueue-console"]
    command: ["--brokers", "rustqueue:4151"]
    ports: ["127.0.0.1:4180:4180"]
    restart: unless-stopped
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]

  # Only broker-1 builds the image, because services that build one tag at the same time can fail with "already exists".
  broker-1:
    <<: *broker
    build: .
    pull_policy: build
    environment: {<<: *cluster-environment, RUSTQUEUE_NODE_ID: "1", RUSTQUEUE_BROADCAST_ADDRESS: broker-1}
    ports: ["127.0.0.1:4351:4150"]
    volumes: ["broker-1:/data"]
  broker-2:
    <<: *broker
    environment: {<<: *cluster-environment, RUSTQUEUE_NODE_ID: "2", RUSTQUEUE_BROADCAST_ADDRESS: broker-2}
    ports: ["127.0.0.1:4352:4150"]
    volumes: ["broker-2:/data"]
  broker-3:
    <<: *broker
    environment: {<<: *cluster-environment, RUSTQUEUE_NODE_ID: "3", RUSTQUEUE_BROADCAST_ADDRESS: broker-3}
    ports: ["127.0.0.1:4353:4150"]
    volumes: ["broker-3:/data"]
  discovery: &discovery
    image: rustqueue:dev
    pull_policy: never
    profiles: [cluster, proxy]
    depends_on: [broker-1, broker-2, broker-3]
    entrypoint: ["/usr/local/bin/rustqueue-discovery"]
    command: ["--brokers", "broker-1:4151,broker-2:4151,broker-3:4151"]
    environment:
      RUSTQUEUE_DISCOVERY_EXTERNAL_ADDRESS: ":4162"
      RUSTQUEUE_DISCOVERY_EXTERNAL_BROKERS_FILE: /etc/rustqueue/brokers.txt
    volumes: ["./packaging/compose-brokers.txt:/etc/rustqueue/brokers.txt:ro"]
    ports: ["${RUSTQUEUE_BIND:-127.0.0.1}:4161:4161", "127.0.0.1:4162:4162"]
    restart: unless-stopped
    stop_grace_period: 15s
  discovery-2:
    <<: *discovery
    ports: ["${RUSTQUEUE_BIND:-127.0.0.1}:4163:4161", "127.0.0.1:4164:4162"]
  proxy: &proxy
    image: rustqueue:dev
    pull_policy: never
    profiles: [proxy]
    depends_on: [discovery, discovery-2]
    entrypoint: ["/usr/local/bin/rustqueue-proxy"]
    command: ["--discovery-urls", "http://discovery:4161,http://discovery-2:4161"]
    ports: ["${RUSTQUEUE_BIND:-127.0.0.1}:4150:4150", "${RUSTQUEUE_BIND:-127.0.0.1}:4151:4151"]
    restart: unless-stopped
    stop_grace_period: 45s
  # A profile cannot switch off the single Broker, which has the usual ports.
  cluster-proxy:
    <<: *proxy
    profiles: [cluster]
    ports: ["${RUSTQUEUE_BIND:-127.0.0.1}:4250:4150", "${RUSTQUEUE_BIND:-127.0.0.1}:4251:4151"]

volumes:
  broker-1:
  broker-2:
  broker-3:
  rustqueue-data:
