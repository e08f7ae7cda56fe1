#!/bin/sh
# Runs in a network namespace of its own: the bridge that pods attach to, and their DNS server.
#   network.sh HOSTS_DIRECTORY
set -eu
ip link set lo up
ip link add name bridge address 02:00:00:00:00:01 type bridge
ip address add 10.0.0.1/24 dev bridge
ip link set bridge up
# For the addresses of Kubernetes Services. No route leads out of the namespace.
ip route add 10.0.1.0/24 dev bridge
echo 1 >/proc/sys/net/ipv4/ip_forward
exec dnsmasq --no-daemon --conf-file=/dev/null --no-resolv --no-hosts --local=/#/ --hostsdir="$1"
