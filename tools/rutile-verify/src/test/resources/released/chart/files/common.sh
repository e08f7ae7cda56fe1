#!/bin/bash
set -euo pipefail
scheme=${PD_URL%%:*}
tls=()
if [[ $scheme == https ]]; then
  tls=(--cacert /etc/rutile-tls/ca.crt --cert /etc/rutile-tls/tls.crt --key /etc/rutile-tls/tls.key)
fi

# Prints a page without its whitespace. Takes curl's arguments.
get() {
  curl --silent --max-time 5 "${tls[@]}" "$@" | tr -d ' \n'
}
