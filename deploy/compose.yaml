# Three nodes with TLS on one machine. docs/operate/deploy/compose.md is the guide.
#
#   docker compose up certs     # once
#   docker compose up --wait
name: edri

x-program: &program
  image: ${EDRI_IMAGE:-edri:0.8.0}
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

x-node: &node
  <<: *program
  restart: unless-stopped
  environment:
    EDRI_DATA_DIR: /var/lib/edri
    EDRI_LISTEN: :7420
    EDRI_RAFT_LISTEN: :7421
    EDRI_PEERS: n1=n1:7421,n2=n2:7421,n3=n3:7421
    # The continuous backup: /var/backups/edri, or a bucket. Empty turns it off.
    EDRI_ARCHIVE: ${EDRI_ARCHIVE:-}
    EDRI_ARCHIVE_SECRET: ${EDRI_ARCHIVE_SECRET:-}
    EDRI_JOIN: ${EDRI_JOIN:-} # after a restore
    # For "docker compose exec n1 edri ...".
    EDRI_URL: unix:/var/lib/edri/admin.sock
  healthcheck:
    test: [CMD, edri, cluster, ready]
    interval: 5s
    timeout: 5s
    start_period: 30m # a node may have much to fetch
  stop_grace_period: 10s
  ulimits: {nofile: 65536}

services:
  # Makes the authority and all certificates. A node mounts only its own folder.
  certs:
    <<: *program
    profiles: [setup]
    network_mode: none
    entrypoint: [edri]
    command: [certs, create, n1=n1, n2=n2, n3=n3, --out, /var/lib/edri/certs]
    volumes: ["certs:/var/lib/edri"]

  # Fills the empty volume of n1 from the archive.
  restore:
    <<: *program
    profiles: [restore]
    entrypoint: [edri, restore, "--archive=${EDRI_ARCHIVE:-}", --data-dir=/var/lib/edri, --node-id=n1, "--raft-advertise=n1:7421"]
    environment: [AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_SESSION_TOKEN]
    volumes:
      - n1:/var/lib/edri
      - ${ARCHIVE_VOLUME:-archive}:/var/backups/edri:ro

  n1:
    <<: *node
    command: [run, --node-id=n1, "--advertise=n1:7420", "--raft-advertise=n1:7421", --tls=/etc/edri/tls]
    ports: ["127.0.0.1:7420:7420"]
    volumes:
      - n1:/var/lib/edri
      - ${ARCHIVE_VOLUME:-archive}:/var/backups/edri
      - {type: volume, source: certs, target: /etc/edri/tls, read_only: true, volume: {subpath: certs/n1}}

  n2:
    <<: *node
    command: [run, --node-id=n2, "--advertise=n2:7420", "--raft-advertise=n2:7421", --tls=/etc/edri/tls]
    ports: ["127.0.0.1:7430:7420"]
    volumes:
      - n2:/var/lib/edri
      - ${ARCHIVE_VOLUME:-archive}:/var/backups/edri
      - {type: volume, source: certs, target: /etc/edri/tls, read_only: true, volume: {subpath: certs/n2}}

  n3:
    <<: *node
    command: [run, --node-id=n3, "--advertise=n3:7420", "--raft-advertise=n3:7421", --tls=/etc/edri/tls]
    ports: ["127.0.0.1:7440:7420"]
    volumes:
      - n3:/var/lib/edri
      - ${ARCHIVE_VOLUME:-archive}:/var/backups/edri
      - {type: volume, source: certs, target: /etc/edri/tls, read_only: true, volume: {subpath: certs/n3}}

volumes:
  archive:
  certs:
  n1:
  n2:
  n3:
