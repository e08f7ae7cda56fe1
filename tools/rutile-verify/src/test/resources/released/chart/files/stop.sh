# Runs before the server gets SIGTERM, and waits until the others can do without it. A rollout does not notice a pod
# that fails after the rollout has begun. Takes the role, and how many seconds to wait at most.

role=$1 patience=$2
self=$HOSTNAME.$PEER_DOMAIN
if [[ $role == pd ]]; then
  list=$scheme://127.0.0.1:2379/pd/api/v1/members ready=2379/pd/api/v2/ready
  get --fail "$scheme://127.0.0.1:2379/health" >/dev/null || exit 0
else
  list=$PD_URL/pd/api/v1/stores ready=20180/ready
  [[ $(get "$scheme://127.0.0.1:20180/ready?verbose") == *'"store_serving":true'* ]] || exit 0
fi

unanswered=0 obstacle=
may_stop() {
  local listing hosts host up=0 down=0
  if ! listing=$(get --fail "$list"); then
    # Longer than an election: the cluster is down or is being uninstalled, so there is no majority to protect.
    obstacle="PD does not answer"
    ((++unanswered >= 5))
    return
  fi
  unanswered=0
  hosts=$(hosts_in "$listing" "$PEER_DOMAIN")
  grep -qxF "$self" <<<"$hosts" || return 0
  for host in $hosts; do
    if [[ $host == "$self" ]]; then
      continue
    elif get --fail "$scheme://$host:$ready" >/dev/null; then
      ((++up))
    else
      ((++down))
      obstacle="${host%%.*} is not ready"
      # Any two stores may share a region.
      [[ $role == pd ]] || return 1
    fi
  done
  if [[ $role == pd ]] && ((up < 2 && $(wc -l </etc/rutile/pd-hosts) > 2)); then
    # Between the removal of a member and its return, the other two need each other.
    ((down > 0)) || obstacle="PD has fewer than three members"
    return 1
  fi
  ((down == 0 || up > down + 1))
}

until may_stop; do
  until may_stop; do
    ((SECONDS < patience)) || refuse "Stopping after $patience seconds, although $obstacle."
    sleep 1
  done
  ((SECONDS < patience)) || break
  # Pods that have waited for the same event must not all leave at once.
  sleep $((${HOSTNAME##*-} % 5 * 3))
done
