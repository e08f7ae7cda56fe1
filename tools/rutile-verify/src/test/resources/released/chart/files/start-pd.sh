# Starts a PD member. One without data joins the cluster behind PD_URL. Silence does not prove that there is no cluster,
# so pod 0 creates one only if every store answers that it has never joined any.

no_member_runs() {
  for host in $(</etc/rutile/pd-hosts); do
    if get "$scheme://$host:2379/health" >/dev/null; then
      return 1
    fi
  done
}

stores_are_new() {
  for host in $(</etc/rutile/store-hosts); do
    case $(get "$scheme://$host:20180/ready?verbose") in
      *'"joined_cluster":false'*) continue ;;
      *'"joined_cluster":true'*) echo "not creating a cluster: $host already belongs to one" ;;
      *) echo "not creating a cluster until $host reports that it is empty" ;;
    esac
    return 1
  done
}

# As process 1, the shell would ignore SIGTERM while it waits.
trap 'exit 0' TERM

# A member with data ignores --join.
origin=(--join "$PD_URL")
until [[ -d /var/lib/rutile/member/wal ]] || get --fail "$PD_URL/pd/api/v2/ready" >/dev/null; do
  if [[ $HOSTNAME == *-0 ]] && no_member_runs; then
    if [[ -e /tmp/rebuild ]]; then
      rm /tmp/rebuild
      origin=(--rebuild-from "$(sed 's/$/:20180/' /etc/rutile/store-hosts | paste -sd,)")
      break
    elif stores_are_new; then
      origin=()
      break
    fi
  fi
  echo "waiting for PD at $PD_URL"
  sleep 1
done

exec /pd-server "${pd_flags[@]}" --config /etc/rutile/config.toml "${origin[@]}"
