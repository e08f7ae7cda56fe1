# Starts a store, which waits for PD by itself.

# A store saves online changes to its configuration file, so it gets a writable copy. They last until the pod restarts.
config=/tmp/config.toml
cat /etc/rutile/config.toml >"$config"
exec /tikv-server "${store_flags[@]}" --config "$config" ${NODE_NAME:+--labels "host=$NODE_NAME${ZONE:+,zone=$ZONE}"}
