# A cell in containers. The secrets come from a file .env beside this one, see docs/operators/installing.md.
#
# To go public, put a reverse proxy with TLS in front, since the proxy's health check uses plain HTTP. Add its address
# as QUEENCELL_PROXY_TRUSTED_PROXIES and your host name as QUEEN_PROXY_SHARED_HOSTS to `proxy`, and
# QUEEN_PROXY_PUBLIC_URL to `state`. Then follow docs/operators/going-public.md from its second step.
# To deliver to tenants' endpoints, add TARGETS=public or TARGETS=trusted to .env.
# Prometheus scrapes proxy:6712, and broker:6632 with BROKER_TOKEN. Publish neither port.
# `docker compose exec state queencell -h` lists the commands for tenants and their queues.
#
# With Podman, point DOCKER_HOST to the socket of `podman system service`, and run
# `sysctl net.ipv4.conf.all.arp_notify=1` on the host, or starting one container can break the others' DNS for half a
# minute. With podman 4.3, every `up` recreates the containers.
# With podman-compose 1.0.3, pull postgres:18 by its full name first, use `up -d` in place of `--wait`, and pass
# `-t 60` to `stop` and `down`. Keep this directory's name, because the volumes are named after it.

# COMPOSE_PROJECT_NAME in .env names a second cell, with volumes of its own. PROXY_PORT and REHEARSAL go there too.
name: queen-cell

x-service: &service
  image: ${QUEENCELL_IMAGE:-localhost/queen-cell:5.0.0}
  restart: unless-stopped
  init: true
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  stop_grace_period: 20s
  depends_on:
    postgres: { condition: service_healthy }

x-probe: &probe
  interval: 5s
  start_period: 2m

services:
  postgres:
    image: postgres:18
    restart: unless-stopped
    user: postgres
    # For the last checkpoint. Without a period of its own, podman's service kills the container at once.
    stop_grace_period: 1m
    command: [postgres, -c, shared_buffers=512MB, -c, jit=off]
    mem_limit: 2g
    shm_size: 256m
    environment:
      POSTGRES_USER: queencell
      POSTGRES_PASSWORD: ${PG_PASSWORD:?see docs/operators/installing.md}
    volumes: ["postgres:/var/lib/postgresql"]
    healthcheck:
      <<: *probe
      test: [CMD, pg_isready, -h, 127.0.0.1, -U, queencell]

  state:
    <<: *service
    command: [state]
    cpus: 1
    mem_limit: 512m
    environment:
      PXDB_HOST: postgres
      PXDB_DB: queencell
      PXDB_PASSWORD: ${PG_PASSWORD:?see docs/operators/installing.md}
      QUEENCELL_ADMIN_TOKEN: ${ADMIN_TOKEN:?see docs/operators/installing.md}
      QUEENCELL_EDGE_TOKEN: ${EDGE_TOKEN:?see docs/operators/installing.md}
      QUEEN_PROXY_JWT_SECRET: ${SESSION_SECRET:?see docs/operators/installing.md}
      # An optional secret has no empty default: podman-compose 1.0 would pass the whole expression on as the value.
      QUEENCELL_SQS_SECRET: ${SQS_SECRET}
      QUEENCELL_OPERATOR_PASSWORD: ${OPERATOR_PASSWORD:?see docs/operators/installing.md}
      QUEEN_PROXY_OPERATOR_ENABLED: "true"
      # The start of invitation and reset links. Add QUEEN_PROXY_PUBLIC_URL before you turn on mail.
      QUEENCELL_PROXY_URL: http://127.0.0.1:${PROXY_PORT:-6711}
      QUEENCELL_STATE_CELL: main
      QUEENCELL_REHEARSAL: ${REHEARSAL:-0}
      QUEENCELL_BROKER_URL: http://broker:6632
      QUEENCELL_BROKER_TOKEN: ${BROKER_TOKEN:?see docs/operators/installing.md}
    volumes: ["state:/var/lib/queencell"]
    healthcheck:
      <<: *probe
      test: [CMD, queencell, probe, "6720", /ready]

  broker:
    <<: *service
    command: [broker]
    cpus: 1
    mem_limit: 1g
    environment:
      PG_HOST: postgres
      PG_PASSWORD: ${PG_PASSWORD:?see docs/operators/installing.md}
      QUEENCELL_BROKER_URL: http://broker:6632
      QUEENCELL_BROKER_TOKEN: ${BROKER_TOKEN:?see docs/operators/installing.md}
      QUEENCELL_QUEUE_KEY: ${QUEUE_KEY}
      QUEEN_TENANCY_HEADER: "true"
      QUEEN_KV_TRUSTED_PROXY: "true"
      QUEENCELL_REHEARSAL: ${REHEARSAL:-0}
    volumes: ["broker:/var/lib/queencell"]
    healthcheck:
      <<: *probe
      test: [CMD, queencell, probe, "6632", /ready]

  proxy:
    <<: *service
    command: [proxy]
    cpus: 1
    mem_limit: 512m
    depends_on:
      state: { condition: service_healthy }
      broker: { condition: service_healthy }
    environment:
      QUEENCELL_STATE_URL: http://state:6720
      QUEENCELL_EDGE_TOKEN: ${EDGE_TOKEN:?see docs/operators/installing.md}
      QUEEN_PROXY_OPERATOR_ENABLED: "true"
      QUEENCELL_PROXY_TARGETS: ${TARGETS:-off}
      QUEENCELL_REHEARSAL: ${REHEARSAL:-0}
    ports: ["127.0.0.1:${PROXY_PORT:-6711}:6711"]
    # Metrics, for a Prometheus in this network. They name tenants: never publish this port.
    expose: ["6712"]
    volumes: ["proxy:/var/lib/queencell"]
    healthcheck:
      <<: *probe
      test: [CMD, queencell, probe, "6711", /ready]

volumes:
  postgres:
  state:
  broker:
  proxy:
