#!/bin/bash
# Starts a PD member. One that has data restarts by itself. A new one joins the cluster behind PD_URL; if none answers,
# the first pod founds it and the others wait.
set -eu
curl=(curl --fail --silent --output /dev/null --max-time 3)
flags=()
if [[ $PD_URL == https:* ]]; then
  tls=/etc/rutile-tls
  curl+=(--cacert "$tls/ca.crt" --cert "$tls/tls.crt" --key "$tls/tls.key")
  flags+=(--cacert "$tls/ca.crt" --cert "$tls/tls.crt" --key "$tls/tls.key")
fi

until [[ -d /var/lib/rutile/member/wal ]]; do
  if "${curl[@]}" "$PD_URL/pd/api/v2/ready"; then
    flags+=(--join "$PD_URL")
    break
  elif [[ $HOSTNAME == *-0 ]]; then
    break
  fi
  echo "waiting for PD at $PD_URL"
  sleep 2
done

scheme=${PD_URL%%:*}
exec /pd-server --name "$HOSTNAME" --data-dir /var/lib/rutile --config /etc/rutile/config.toml "${flags[@]}" \
  --client-urls "$scheme://0.0.0.0:2379" --advertise-client-urls "$scheme://$HOSTNAME.$PEER_DOMAIN:2379" \
  --peer-urls "$scheme://0.0.0.0:2380" --advertise-peer-urls "$scheme://$HOSTNAME.$PEER_DOMAIN:2380"
