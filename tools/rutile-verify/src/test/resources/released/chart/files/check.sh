# Runs before Helm changes a release. Kubernetes would replace a pod with one that cannot start, stop several pods at
# once in a scale-in, and restart a pod while another is down.

# check_config ROLE COMMAND...
check_config() {
  local output
  output=$("${@:2}" --config "/etc/rutile/$1.toml" --config-check 2>&1) || refuse "$1.config is invalid: $output"
}

# check_pods ROLE REPLICAS PD_PAGE READY_PAGE REMEDY
check_pods() {
  # The Service keeps routing to a removed or failed member until three readiness probes have failed.
  local listing host pod deadline=$((SECONDS + 20))
  until listing=$(get --fail "$PD_URL/pd/api/v1/$3"); do
    ((SECONDS < deadline)) ||
      refuse "PD does not answer at $PD_URL. If you turned tlsSecret on or off, or changed clusterDomain, undo that. If PD is down, pass --no-hooks."
    sleep 1
  done
  for host in $(hosts_in "$listing" "$RELEASE-$1-peer.$DOMAIN"); do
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

if [[ $EVENT != install ]]; then
  check_pods pd "$PD_REPLICAS" members 2379/pd/api/v2/ready "'pd-ctl member delete name' with that name."
  check_pods store "$STORE_REPLICAS" stores 20180/ready "'pd-ctl store delete addr HOST:20160', and wait until the store is Tombstone."
fi
if [[ $EVENT != rollback ]]; then
  check_config pd /pd-server "${pd_flags[@]}"
  check_config store /tikv-server "${store_flags[@]}"
fi
