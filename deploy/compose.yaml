# Three PD members and three stores on one machine, for development: docker compose up --wait
# The dashboard is at http://127.0.0.1:2379/dashboard. Clients on this machine connect to the gateway at 127.0.0.1:2378, and
# those on the network "rutile" to pd0:2379. There is no TLS, so do not publish the ports beyond this machine.
name: rutile

x-server: &server
  image: ${RUTILE_IMAGE:-rutile:0.7.0-SNAPSHOT}
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  restart: unless-stopped
  stop_grace_period: 75s
  ulimits:
    nofile: 131072

x-healthcheck: &healthcheck
  interval: 5s
  timeout: 3s
  start_period: 60s

x-pd: &pd
  <<: *server
  mem_limit: 1g
  entrypoint:
    - /pd-server
    - --data-dir=/var/lib/rutile
    - --client-urls=http://0.0.0.0:2379
    - --peer-urls=http://0.0.0.0:2380
    - --initial-cluster=pd0=http://pd0:2380,pd1=http://pd1:2380,pd2=http://pd2:2380
  healthcheck:
    <<: *healthcheck
    test: [CMD, curl, -fsS, "http://127.0.0.1:2379/pd/api/v2/ready"]

x-store: &store
  <<: *server
  mem_limit: 2g
  entrypoint:
    - /tikv-server
    - --data-dir=/var/lib/rutile
    - --addr=0.0.0.0:20160
    - --status-addr=0.0.0.0:20180
    - --pd=pd0:2379,pd1:2379,pd2:2379
  healthcheck:
    <<: *healthcheck
    test: [CMD, curl, -fsS, "http://127.0.0.1:20180/ready"]
  # Stores stop first, while PD is still there.
  depends_on: [pd0, pd1, pd2]

services:
  pd0:
    <<: *pd
    command: --name=pd0 --advertise-client-urls=http://pd0:2379 --advertise-peer-urls=http://pd0:2380
    volumes: ["pd0:/var/lib/rutile"]
    ports: ["127.0.0.1:2379:2379"]
  pd1:
    <<: *pd
    command: --name=pd1 --advertise-client-urls=http://pd1:2379 --advertise-peer-urls=http://pd1:2380
    volumes: ["pd1:/var/lib/rutile"]
  pd2:
    <<: *pd
    command: --name=pd2 --advertise-client-urls=http://pd2:2379 --advertise-peer-urls=http://pd2:2380
    volumes: ["pd2:/var/lib/rutile"]
  store0:
    <<: *store
    command: --advertise-addr=store0:20160 --advertise-status-addr=store0:20180
    volumes: ["store0:/var/lib/rutile"]
  store1:
    <<: *store
    command: --advertise-addr=store1:20160 --advertise-status-addr=store1:20180
    volumes: ["store1:/var/lib/rutile"]
  store2:
    <<: *store
    command: --advertise-addr=store2:20160 --advertise-status-addr=store2:20180
    volumes: ["store2:/var/lib/rutile"]
  gateway:
    <<: *server
    mem_limit: 1536m
    entrypoint: [/opt/rutile/bin/rutile, gateway]
    command: --addr=0.0.0.0:2378 --pd=pd0:2379,pd1:2379,pd2:2379
    # It keeps no data, but the image declares a volume here.
    volumes: [{type: tmpfs, target: /var/lib/rutile}]
    ports: ["127.0.0.1:2378:2378"]
    healthcheck:
      <<: *healthcheck
      test: [CMD, curl, -fsS, "http://127.0.0.1:2378/status"]
    depends_on: [pd0, pd1, pd2]

networks:
  default:
    name: rutile

volumes:
  pd0:
  pd1:
  pd2:
  store0:
  store1:
  store2:
