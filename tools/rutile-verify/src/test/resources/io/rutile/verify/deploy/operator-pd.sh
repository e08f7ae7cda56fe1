# Needs of its image what TiDB Operator 1.6's start script for PD needs: the same shell features, programs, files and flags.
set -uo pipefail
source /etc/podinfo/annotations 2>/dev/null
[[ $runmode == normal ]] || tail -f /dev/null
domain=$POD_NAME.db-pd-peer.test.svc
until nslookup "$domain" && [[ -n $(dig "$domain" A "$domain" AAAA +search +short) ]]; do
  sleep $((RANDOM % 2))
done

membership=
if [[ -f /var/lib/pd/join ]]; then
  membership=--join=$(cat /var/lib/pd/join | tr , '\n' | awk -F= '{print $2}' | tr '\n' ,)
elif [[ ! -d /var/lib/pd/member/wal ]]; then
  id=$(echo "$domain:2380" | base64 | tr '\n' ' ' | sed 's/ //g')
  until membership=$(wget -qO- -T 3 "http://db-discovery.test.svc:10261/new/$id"); do
    sleep 1
  done
fi
exec /pd-server --data-dir=/var/lib/pd --name="$POD_NAME" \
  --peer-urls=http://0.0.0.0:2380 --advertise-peer-urls="http://$domain:2380" \
  --client-urls=http://0.0.0.0:2379 --advertise-client-urls="http://$domain:2379" \
  --config=/etc/pd/pd.toml $membership
