#!/bin/bash
set -euo pipefail
scheme=${PD_URL%%:*}
tls=()
if [[ $scheme == https ]]; then
  tls=(--cacert /etc/rutile-tls/ca.crt --cert /etc/rutile-tls/tls.crt --key /etc/rutile-tls/tls.key)
fi

pd_flags=(--name "$HOSTNAME" --data-dir /var/lib/rutile "${tls[@]}"
  --client-urls "$scheme://0.0.0.0:2379" --advertise-client-urls "$scheme://$HOSTNAME.$PEER_DOMAIN:2379"
  --peer-urls "$scheme://0.0.0.0:2380" --advertise-peer-urls "$scheme://$HOSTNAME.$PEER_DOMAIN:2380")
store_flags=(--pd "$PD_URL" --data-dir /var/lib/rutile
  --addr 0.0.0.0:20160 --advertise-addr "$HOSTNAME.$PEER_DOMAIN:20160"
  --status-addr 0.0.0.0:20180 --advertise-status-addr "$HOSTNAME.$PEER_DOMAIN:20180")

# Prints a page without its whitespace. Takes curl's arguments.
get() {
  curl --silent --max-time 5 "${tls[@]}" "$@" | tr -d ' \n'
}

# hosts_in TEXT DOMAIN. A long here-string would need a temporary file, and the check's root is read-only.
hosts_in() {
  echo "$1" | grep -oE "[a-z0-9-]+\.$2" | sort -u || true
}

refuse() {
  echo "$1" >&2
  exit 1
}
