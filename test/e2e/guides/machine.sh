#!/bin/bash
# machine.sh FOLDER [SHARED…]: runs this machine's systemd in a container, until standard input closes. It needs root.
# The container sees a copy of the root file system, whose changes stay in memory, and shares the network. Each SHARED
# folder is read-only below /mnt. No unit of this machine starts there.
set -eu

mount_root() {
  mount -t tmpfs tmpfs "$1"
  cd "$1"
  mkdir upper work root
  mount -t overlay overlay -o lowerdir=/,upperdir=upper,workdir=work root
  cd root
  for folder in dev run tmp mnt {etc,usr/lib}/systemd/system usr/lib/systemd/system-{,environment-}generators; do
    mkdir -p $folder
    mount -t tmpfs -o mode=755 tmpfs $folder
  done
  chmod 1777 tmp
  mount -t proc proc proc
  mount --bind -o ro proc/sys proc/sys
  mount --bind -o ro /sys sys
  mount -t cgroup2 cgroup2 sys/fs/cgroup
  cp -a /dev/{null,zero,full,random,urandom,tty} dev/
  mkdir dev/pts
  mount -t devpts -o newinstance,ptmxmode=666 devpts dev/pts
  ln -s pts/ptmx dev/ptmx
  for shared in "${@:2}"; do
    mkdir "mnt/${shared##*/}"
    mount --bind -o ro "$shared" "mnt/${shared##*/}"
  done
}

write_units() {
  local units=usr/lib/systemd/system
  for target in basic sysinit; do echo "[Unit]" > $units/$target.target; done
  printf '[Unit]\nWants=systemd-journald.service\n' > $units/multi-user.target
  cp /usr/lib/systemd/system/systemd-journald.{service,socket} $units/
  systemd-id128 new > machine-id
  mv machine-id etc/
}

if [ "$1" = --inside ]; then
  mount_root "${@:2}"
  write_units
  pivot_root . .
  umount --lazy .
  cd /
  # systemd hands a service its credentials as a mount. These mounts stay apart from the machine's.
  mount --make-rshared /
  # Without these rights, systemd cannot change what the container shares with this machine.
  dropped=-audit_control,-audit_read,-net_admin,-sys_boot,-sys_module,-sys_rawio,-sys_time,-syslog
  exec env -i container=lignum-test /usr/bin/setpriv --bounding-set=$dropped /usr/lib/systemd/systemd --unit=multi-user.target
fi

cgroup="$(findmnt --noheadings --first-only --output TARGET --types cgroup2)$(sed -n 's/^0:://p' /proc/self/cgroup)/lignum-test-$$"
mkdir "$cgroup"
(
  echo $BASHPID > "$cgroup/cgroup.procs"
  exec unshare --cgroup --ipc --mount --pid --uts --kill-child bash "$0" --inside "$@"
) &
container=$!
echo $container
read -r _ || true
kill -KILL $container || true
while grep -q "populated 1" "$cgroup/cgroup.events"; do sleep 0.1; done
find "$cgroup" -depth -type d -delete
