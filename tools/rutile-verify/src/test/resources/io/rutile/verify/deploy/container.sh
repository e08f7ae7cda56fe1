#!/bin/sh
# Runs in network, mount and UTS namespaces of its own, and does what a container engine does before it starts a command.
#   container.sh ROOT NETWORK_PID ADDRESS HOSTNAME USER MEMORY_LIMIT_FILE [MODE:SOURCE:TARGET...] -- [NAME=VALUE...] COMMAND...
set -eu
root=$1 network=$2 address=$3 name=$4 user=$5 limit=$6
shift 6

hostname "$name"
ip link set lo up
# A restarted container keeps its IP address, so it must keep its MAC address too.
ip link add name eth0 address "$(printf 02:00:00:00:00:%02x "${address##*.}")" type veth peer name "pod$$" netns "$network"
nsenter --target "$network" --net ip -batch - <<END
link set pod$$ master bridge up
link set pod$$ type bridge_slave hairpin on
END
ip address add "$address/24" dev eth0
ip link set eth0 up
ip route add 10.0.1.0/24 via 10.0.0.1

mount --bind "$root" "$root"
mount --rbind /dev "$root/dev"
mount --rbind /sys "$root/sys"
while [ "$1" != -- ]; do
  volume=${1#*:}
  source=${volume%:*} target=$root${volume#*:}
  mkdir -p "${target%/*}"
  if [ -d "$source" ]; then mkdir -p "$target"; else touch "$target"; fi
  mount --bind -o "${1%%:*}" "$source" "$target"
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

# Hooks log by opening the pipe behind /proc/1/fd/1.
chown "$user" /proc/self/fd/1
exec unshare --pid --fork --mount-proc --root="$root" --setuid="${user%:*}" --setgid="${user#*:}" \
  /usr/bin/env -i HOSTNAME="$name" "$@"
