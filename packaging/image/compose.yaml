# A cell in containers. The secrets come from a file .env beside this one, see docs/operators/containers.md.
name: queen-cell

x-service: &service
  image: ${QUEENCELL_IMAGE:-localhost/queen-cell:2.0.0}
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
      POSTGRES_PASSWORD: ${PG_PASSWORD:?see docs/operators/containers.md}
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
      PXDB_PASSWORD: ${PG_PASSWORD:?see docs/operators/containers.md}
      QUEENCELL_ADMIN_TOKEN: ${ADMIN_TOKEN:?see docs/operators/containers.md}
      QUEENCELL_EDGE_TOKEN: ${EDGE_TOKEN:?see docs/operators/containers.md}
      QUEEN_PROXY_JWT_SECRET: ${SESSION_SECRET:?see docs/operators/containers.md}
      # An optional secret has no empty default: podman-compose 1.0 would pass the whole expression on as the value.
      QUEENCELL_SQS_SECRET: ${SQS_SECRET}
      QUEENCELL_OPERATOR_PASSWORD: ${OPERATOR_PASSWORD:?see docs/operators/containers.md}
      QUEEN_PROXY_OPERATOR_ENABLED: "true"
      # The start of invitation and reset links. Add QUEEN_PROXY_PUBLIC_URL before you turn on mail.
      QUEENCELL_PROXY_URL: http://127.0.0.1:6711
      QUEENCELL_STATE_CELL: main
      QUEENCELL_BROKER_URL: http://broker:6632
      QUEENCELL_BROKER_TOKEN: ${BROKER_TOKEN:?see docs/operators/containers.md}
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
      PG_PASSWORD: ${PG_PASSWORD:?see docs/operators/containers.md}
      QUEENCELL_BROKER_URL: http://broker:6632
      QUEENCELL_BROKER_TOKEN: ${BROKER_TOKEN:?see docs/operators/containers.md}
      QUEENCELL_QUEUE_KEY: ${QUEUE_KEY}
      QUEEN_TENANCY_HEADER: "true"
      QUEEN_KV_TRUSTED_PROXY: "true"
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
      QUEENCELL_EDGE_TOKEN: ${EDGE_TOKEN:?see docs/operators/containers.md}
      QUEEN_PROXY_OPERATOR_ENABLED: "true"
      QUEENCELL_PROXY_TARGETS: ${TARGETS:-off}
    ports: ["127.0.0.1:6711:6711"]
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
