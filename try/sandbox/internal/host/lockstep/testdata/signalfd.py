"""Waits for a signal as PostgreSQL does, with a signalfd in an epoll set, and prints the time."""

import ctypes
import os
import select
import signal
import time

signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGURG])
mask = (ctypes.c_ulong * 16)(1 << (signal.SIGURG - 1))
events = select.epoll()
events.register(ctypes.CDLL(None).signalfd(-1, mask, 0), select.EPOLLIN)
if os.fork() == 0:
    time.sleep(5)
    os.kill(os.getppid(), signal.SIGURG)
    time.sleep(100)
events.poll(60)
print(int(time.time()))
