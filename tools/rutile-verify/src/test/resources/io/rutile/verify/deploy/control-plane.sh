#!/bin/sh
# Runs a Kubernetes control plane and kube-proxy on the network of network.sh. Leaves the logs and an administrator's
# kubeconfig in DIRECTORY, and creates the socket api.sock there once the API is ready.
#   control-plane.sh DIRECTORY
set -eu
cd "$1"
server=https://10.0.0.1:6443 etcd=http://127.0.0.1:2379
export KUBECONFIG="$PWD/kubeconfig" KUBECACHEDIR="$PWD/cache" GOGC=400

launch() {
  "$@" >"$1.log" 2>&1 &
}

token=$(openssl rand -hex 16)
echo "$token,admin,admin,system:masters" >tokens.csv
openssl ecparam -name prime256v1 -genkey -noout -out server.key
openssl req -x509 -key server.key -days 1 -subj /CN=kubernetes -addext subjectAltName=IP:10.0.0.1 -out server.crt
cat >kubeconfig <<END
apiVersion: v1
kind: Config
clusters: [{name: test, cluster: {server: "$server", certificate-authority: server.crt}}]
users: [{name: admin, user: {token: "$token"}}]
contexts: [{name: test, context: {cluster: test, user: admin, namespace: test}}]
current-context: test
END

launch etcd --data-dir etcd --listen-client-urls $etcd --advertise-client-urls $etcd
launch kube-apiserver --etcd-servers $etcd --bind-address 10.0.0.1 --advertise-address 10.0.0.1 \
  --tls-cert-file server.crt --tls-private-key-file server.key --token-auth-file tokens.csv --authorization-mode RBAC \
  --service-account-issuer $server --service-account-key-file server.key --service-account-signing-key-file server.key \
  --service-cluster-ip-range 10.0.1.0/24 --disable-admission-plugins TaintNodesByCondition \
  --feature-gates PodTopologyLabelsAdmission=true
until curl -fs --noproxy '*' --cacert server.crt $server/readyz; do
  kill -0 $!
  sleep 0.5
done

# The nodes send no heartbeats, so the node lifecycle controller would mark them all as lost.
launch kube-controller-manager --kubeconfig kubeconfig --secure-port 0 --leader-elect=false --root-ca-file server.crt \
  --controllers '*,-node-lifecycle-controller' --flex-volume-plugin-dir plugins --pvclaimbinder-sync-period 1s
launch kube-scheduler --kubeconfig kubeconfig --secure-port 0 --leader-elect=false
# The zeros leave the kernel's settings alone.
launch kube-proxy --kubeconfig kubeconfig --proxy-mode nftables --masquerade-all --hostname-override node-0 \
  --conntrack-max-per-core 0 --conntrack-tcp-timeout-established 0 --conntrack-tcp-timeout-close-wait 0 --oom-score-adj 0
kubectl proxy --unix-socket api.sock
