"""Delays and loses the packets of the test network: `python3 backbone.py DEVICE`.

Many kernels for containers and virtual machines lack netem, and Node cannot open a TUN device.
A line "ADDRESS MILLISECONDS LOSS" on standard input sets what happens to packets from and to that address.
"""
import contextlib
import fcntl
import heapq
import os
import random
import select
import socket
import struct
import sys
import time

# From linux/if_tun.h.
TUNSETIFF, TUNSETOFFLOAD = 0x400454CA, 0x400454D0
IFF_TUN, IFF_NO_PI, IFF_VNET_HDR = 0x1, 0x1000, 0x4000
TUN_F_CSUM, TUN_F_TSO4 = 0x1, 0x2
# The addresses in an IPv4 header, which follows a virtio header of 10 bytes.
SOURCE, DESTINATION = slice(22, 26), slice(26, 30)


def open_device(name):
    device = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
    fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", name.encode(), IFF_TUN | IFF_NO_PI | IFF_VNET_HDR))
    # Segments that TCP sends together stay one packet, which saves most of the CPU time.
    fcntl.ioctl(device, TUNSETOFFLOAD, TUN_F_CSUM | TUN_F_TSO4)
    return device


def relay(device):
    lines, in_flight, chance = {}, [], random.Random(1)
    while True:
        timeout = max(in_flight[0][0] - time.monotonic(), 0.001) if in_flight else None
        readable, _, _ = select.select([sys.stdin, device], [], [], timeout)
        if sys.stdin in readable:
            setting = sys.stdin.readline()
            if not setting:
                return
            address, milliseconds, loss = setting.split()
            lines[socket.inet_aton(address)] = (float(milliseconds) / 1000, float(loss))
            os.write(1, b"set\n")
        with contextlib.suppress(BlockingIOError):
            while packet := os.read(device, 1 << 17):
                delay_out, loss_out = lines.get(packet[SOURCE], (0, 1))
                delay_in, loss_in = lines.get(packet[DESTINATION], (0, 1))
                if chance.random() < (1 - loss_out) * (1 - loss_in):
                    heapq.heappush(in_flight, (time.monotonic() + delay_out + delay_in, packet))
        while in_flight and in_flight[0][0] <= time.monotonic():
            os.write(device, heapq.heappop(in_flight)[1])


# A busy machine should not lengthen the delays.
with contextlib.suppress(PermissionError):
    os.nice(-10)
relay(open_device(sys.argv[1]))
