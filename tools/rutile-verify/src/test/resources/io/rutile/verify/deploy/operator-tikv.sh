# Needs of its image what TiDB Operator 1.6's start script for TiKV needs, with the wait for the pod's DNS record turned on.
set -uo pipefail
source /etc/podinfo/annotations 2>/dev/null
domain=$POD_NAME.db-tikv-peer.test.svc
own=($(hostname -I))
until read -r resolved <<<"$(getent ahosts "$domain" | sed -n 's/ *STREAM.*//p')" && [[ " ${own[*]} " =~ " $resolved " ]]; do
  sleep 1
done
exec /tikv-server --pd=http://db-pd:2379 --advertise-addr="$domain:20160" --addr=0.0.0.0:20160 \
  --status-addr=0.0.0.0:20180 --advertise-status-addr="$domain:20180" --data-dir=/var/lib/tikv --capacity=0 \
  --config=/etc/tikv/tikv.toml --labels zone=a
