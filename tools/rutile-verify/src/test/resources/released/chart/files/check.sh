# Runs before Helm changes a release. Kubernetes would stop several pods at once in a scale-in, and would restart a pod
# while another is down.

refuse() {
  echo "$1" >&2
  exit 1
}

# check ROLE REPLICAS PD_PAGE READY_PAGE REMEDY
check() {
  local listing host pod
  listing=$(get --fail "$PD_URL/pd/api/v1/$3") || refuse "PD does not answer at $PD_URL. To skip this check, pass --no-hooks."
  for host in $(echo "$listing" | grep -oE "$RELEASE-$1-[0-9]+\.$RELEASE-$1-peer\.$DOMAIN" | sort -u); do
    pod=${host%%.*}
    if ((${pod##*-} >= $2)); then
      refuse "$1.replicas=$2 would stop $pod, which is still in use. First run ${5/HOST/$host}"
    elif [[ $REQUIRE_HEALTHY == true ]] && ! get --fail "$scheme://$host:$4" >/dev/null; then
      refuse "$pod is not ready. To upgrade anyway, set upgradeCheck.requireHealthy=false."
    fi
  done
  if [[ $REQUIRE_HEALTHY == true && $listing == *'"physically_destroyed":true'* ]]; then
    refuse "A lost store is still being replaced. To upgrade anyway, set upgradeCheck.requireHealthy=false."
  fi
}

check pd "$PD_REPLICAS" members 2379/pd/api/v2/ready "'pd-ctl member delete name' with that name."
check store "$STORE_REPLICAS" stores 20180/ready "'pd-ctl store delete addr HOST:20160', and wait until the store is Tombstone."
