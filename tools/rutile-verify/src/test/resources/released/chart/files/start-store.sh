# Starts a store, which waits for PD by itself.

# A store saves online changes to its configuration file, so it gets a writable copy. They last until the pod restarts.
config=/tmp/config.toml
cat /etc/rutile/config.toml >"$config"
exec /tikv-server --pd "$PD_URL" --data-dir /var/lib/rutile --config "$config" \
  ${NODE_NAME:+--labels "host=$NODE_NAME${ZONE:+,zone=$ZONE}"} \
  --addr 0.0.0.0:20160 --advertise-addr "$HOSTNAME.$PEER_DOMAIN:20160" \
  --status-addr 0.0.0.0:20180 --advertise-status-addr "$HOSTNAME.$PEER_DOMAIN:20180"
