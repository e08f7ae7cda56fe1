#!/bin/bash
# Starts a store, which waits for PD by itself.
set -eu
# A store saves online changes to its configuration file, so it gets a writable copy. They last until the pod restarts.
config=/tmp/config.toml
cat /etc/rutile/config.toml >"$config"
exec /tikv-server --pd "$PD_URL" --data-dir /var/lib/rutile --config "$config" \
  --addr 0.0.0.0:20160 --advertise-addr "$HOSTNAME.$PEER_DOMAIN:20160" \
  --status-addr 0.0.0.0:20180 --advertise-status-addr "$HOSTNAME.$PEER_DOMAIN:20180"
