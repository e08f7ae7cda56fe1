#!/bin/sh
# Runs in network, mount and UTS namespaces of its own, and does what a container engine does before it starts a command.
#   container.sh ROOT NETWORK_PID ADDRESS HOSTNAME USER MEMORY_LIMIT_FILE [MODE:SOURCE:TARGET...] -- [NAME=VALUE...] COMMAND...
set -eu
root=$1 network=$2 address=$3 name=$4 user=$5 limit=$6
shift 6

hostname "$name"
ip link set lo up
ip link add name eth0 type veth peer name "pod$$" netns "$network"
nsenter --target "$network" --net ip link set "pod$$" master bridge up
ip address add "$address/24" dev eth0
ip link set eth0 up

mount --bind "$root" "$root"
mount -t proc proc "$root/proc"
mount --rbind /dev "$root/dev"
mount --rbind /sys "$root/sys"
while [ "$1" != -- ]; do
  volume=${1#*:}
  mkdir -p "$root${volume#*:}"
  mount --bind -o "${1%%:*}" "${volume%:*}" "$root${volume#*:}"
  shift
done
shift
mount -o remount,bind,ro "$root"

# The container reads this limit from its cgroup. The host's cgroups are not changed, so the kernel does not enforce it.
v1=$(sed -n 's/^[0-9]*:memory://p' /proc/self/cgroup)
if [ -n "$v1" ]; then
  file=$root/sys/fs/cgroup/memory$v1/memory.limit_in_bytes
  [ -f "$file" ] || file=$root/sys/fs/cgroup/memory/memory.limit_in_bytes
else
  file=$root/sys/fs/cgroup$(sed -n 's/^0:://p' /proc/self/cgroup)/memory.max
fi
mount --bind "$limit" "$file"

exec chroot --userspec="$user" "$root" /usr/bin/env -i HOSTNAME="$name" "$@"
