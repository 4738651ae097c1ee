#!/bin/bash
# container.sh ROOT HOSTNAME MEMORY [FOLDER:PATH:ro|rw…] -- COMMAND…: becomes the process 1 of a container.
# Run it only below `unshare`, in new namespaces. ROOT is an empty folder, which becomes the read-only root.
set -eu
test $$ = 1
mount -t tmpfs -o mode=755 tmpfs "$1"
cd "$1"
echo "$2" > /proc/sys/kernel/hostname
mkdir -p dev etc proc sys/fs/cgroup/memory var/tmp
ln -s usr/bin usr/lib usr/lib64 usr/sbin .
cp -a /dev/{null,zero,random,urandom} dev/
mount -t proc proc proc
echo root:x:0:0::/root:/bin/sh > etc/passwd
echo 127.0.0.1 localhost > etc/hosts

# A STAND-IN for a cgroup of either version: programs read the limit, but the kernel does not enforce it.
echo "$3" | tee sys/fs/cgroup/{memory.{max,high},memory/memory.{,soft_}limit_in_bytes} > /dev/null

shift 3
while [ "$1" != -- ]; do
  IFS=: read -r folder path access <<< "$1"
  mkdir -p ".$path"
  mount --bind -o "$access" "$folder" ".$path"
  shift
done
mount -o remount,ro .
exec chroot . "${@:2}"
