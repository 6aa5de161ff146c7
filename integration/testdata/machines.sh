# Makes the hosts n1, n2 and n3 for machines_test.go. The shell that reads this file has network and
# mount namespaces of its own, so nothing outside changes and no packet leaves.
#
# Each host has the address 10.0.0.N, and its own /etc/edri, /var/lib and home in hosts/NAME.
# The shell itself is "your machine", 10.0.0.100.
set -e
top=$PWD
mkdir real-etc etc etc/edri
mount --rbind /etc real-etc
find real-etc -mindepth 1 -maxdepth 1 ! -name edri ! -name passwd -exec ln -s "$top/{}" etc \;
{ grep -v ^edri: real-etc/passwd; echo edri:x:0:0::/:/bin/false; } >etc/passwd # the namespace has only one user
mount --bind etc /etc
mount -t tmpfs tmpfs /run
ip link set lo up
ip link add lan type bridge
ip addr add 10.0.0.100/24 dev lan
ip link set lan up
for i in 1 2 3; do
  mkdir -p hosts/n$i/{etc,lib,home}
  ip netns add n$i
  ip link add n$i type veth peer name eth0 netns n$i
  ip link set n$i master lan up
  ip -n n$i addr add 10.0.0.$i/24 dev eth0
  ip -n n$i link set eth0 up
  ip -n n$i link set lo up
done
set +e

# on HOST COMMAND types a command on a host.
on() {
  (cd "$top/hosts/$1/home" && unset EDRI_URL EDRI_TLS && exec ip netns exec "$1" bash -c \
    'mount --bind ../etc /etc/edri && mount --bind ../lib /var/lib && eval "$0"' "$2")
}

# serve COMMAND runs the host's node in the background. The file node.exit gets its exit code.
serve() {
  rm -f node.pid node.exit
  {
    "$@" &
    echo $! >node.pid
    wait $!
    echo $? >node.exit
  } 2>>node.log &
  until [ -s node.pid ]; do sleep 0.01; done
}

# systemctl starts the command of the unit in $UNIT, stops it, or tells whether it has failed.
systemctl() {
  case "$*" in
  "start edri" | "enable --now edri") serve $(sed -n 's,^ExecStart=/usr/bin/,,p' "$UNIT") ;;
  "stop edri") kill "$(cat node.pid)" && until [ -s node.exit ]; do sleep 0.05; done ;;
  "is-failed edri") [ "$(cat node.exit)" != 0 ] ;;
  *) false ;;
  esac
}
export -f serve systemctl

# crash HOST kills the host's node, if it runs.
crash() {
  local pid
  pid=$(cat "hosts/$1/home/node.pid") || return
  kill -9 "$pid" 2>/dev/null
  until [ -s "hosts/$1/home/node.exit" ]; do sleep 0.05; done
}

# lose HOST destroys the host's node with its disk.
lose() {
  crash "$1" && rm -r "hosts/$1/lib/edri"
}
