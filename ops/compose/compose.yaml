# lignum's programs and Prometheus, for Docker Compose: ops/README.md.
# Each program has a profile, and a folder beside this file with its configuration, key and data.
name: lignum

x-restricted: &restricted
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  restart: unless-stopped
  # Docker's default driver never deletes a log.
  logging: { driver: local }

x-lignum: &lignum
  <<: *restricted
  image: ${IMAGE:-localhost/lignum}
  user: ${OWNER:?set it to the owner of the folders, like 1000:1000}
  env_file: [{ path: proxy.env, required: false }]
  tmpfs: ["/tmp:mode=1777"]
  mem_limit: 1g

x-proving: &proving
  <<: *lignum
  # The node takes no job that needs more memory than this.
  mem_limit: ${NODE_MEMORY:-8g}
  # SP1 keeps its traces in /dev/shm, for which Docker's 64 MB are too few.
  shm_size: ${NODE_MEMORY:-8g}
  # A host of several finishes its proofs first.
  stop_grace_period: 90s

# Adds the words in OPTIONS to a service's command.
x-with-options: &with-options [sh, -c, 'exec lignum "$$@" $$OPTIONS', lignum]

services:
  node:
    <<: *proving
    profiles: [node]
    command: [node, --config=prover.json]
    environment:
      LIGNUM_API_HOST: 0.0.0.0
      LIGNUM_API_HOST_NAMES: node
      LIGNUM_GOSSIP_LISTEN: /ip4/0.0.0.0/tcp/7720
    volumes: ["./node:/var/lib/lignum"]
    ports: ["127.0.0.1:7710:7710", "7720:7720"]

  join:
    <<: *proving
    profiles: [join]
    entrypoint: *with-options
    command: [join, "${LINK:-}", --yes, "--gossip-listen=0.0.0.0:7720"]
    environment:
      OPTIONS: ${OPTIONS:-}
      LIGNUM_L1_URL: ${L1_URL:-}
      LIGNUM_API_HOST: 0.0.0.0
      LIGNUM_API_HOST_NAMES: node
    volumes: ["./join:/var/lib/lignum"]
    # Prometheus finds it as the node.
    networks: { default: { aliases: [node] } }
    ports: ["127.0.0.1:7710:7710", "7720:7720"]

  up:
    <<: *proving
    profiles: [up]
    entrypoint: *with-options
    command: [up, --yes, --host=0.0.0.0]
    environment:
      OPTIONS: ${OPTIONS:-}
      LIGNUM_SOURCE_URL: ${SOURCE_URL:-}
    volumes: ["./up:/var/lib/lignum"]
    # Prometheus finds it as the validator, whose metrics have the alarms of all three programs.
    networks: { default: { aliases: [validator] } }
    ports: ["4600:4600", "7720:7720"]

  post:
    <<: *lignum
    profiles: [post]
    command: [post, --config=rollup.json, --host=0.0.0.0, --port=4500, --host-name=post]
    volumes: ["./post:/var/lib/lignum"]
    ports: ["127.0.0.1:4500:4500"]

  validator:
    <<: *lignum
    profiles: [validator]
    command:
      - validator
      - run
      - --join=join.json
      - --key-file=validator.key
      - --data=data
      - --host=0.0.0.0
    environment:
      LIGNUM_L1_URL: ${L1_URL:-}
      LIGNUM_SOURCE_URL: ${SOURCE_URL:-}
    volumes: ["./validator:/var/lib/lignum"]
    ports: ["4600:4600"]

  rpc:
    <<: *lignum
    profiles: [rpc]
    entrypoint: *with-options
    command: [rpc, "--join=${LINK:-join.json}", --host=0.0.0.0, --host-name=rpc]
    environment:
      OPTIONS: ${OPTIONS:-}
      LIGNUM_L1_URL: ${L1_URL:-}
      LIGNUM_SOURCE_URL: ${SOURCE_URL:-}
    volumes: ["./rpc:/var/lib/lignum"]
    # The calls under way get ten seconds, which is all that Docker would wait.
    stop_grace_period: 20s
    ports: ["127.0.0.1:4545:4545"]

  prometheus:
    <<: *restricted
    image: prom/prometheus:v3.5.0
    volumes:
      - ./prometheus.yml:/etc/prometheus/prometheus.yml:ro
      - ../alerts.yml:/etc/alerts.yml:ro
      - prometheus:/prometheus
    ports: ["127.0.0.1:9090:9090"]

volumes:
  prometheus:
