"""Waits for 100 seconds in each way that the clock supports, and checks the results."""

import asyncio
import ctypes
import os
import select
import signal
import threading
import time

libc = ctypes.CDLL(None)
SYS_SELECT, SYS_NANOSLEEP, SYS_GETTIMEOFDAY, SYS_TIME, SYS_CLOCK_GETTIME = 23, 35, 96, 201, 228
silent, _ = os.pipe()


def longs(*values):
    return (ctypes.c_long * len(values))(*values)


def deadline():
    return divmod(time.time_ns() + 100 * 10**9, 10**9)


def timerfd(flags, setting, reads):
    timer = libc.timerfd_create(time.CLOCK_REALTIME, 0)
    assert libc.timerfd_settime(timer, flags, setting, None) == 0
    for _ in range(reads):
        assert os.read(timer, 8)[0] == 1
    os.close(timer)


def alarm_interrupts_sleep():
    signal.signal(signal.SIGALRM, lambda *_: None)
    signal.alarm(30)
    left = longs(0, 0)
    assert libc.nanosleep(longs(100, 0), left) == -1
    return libc.nanosleep(left, None)


def handler_ends_wait():
    signal.setitimer(signal.ITIMER_REAL, 40)
    assert libc.poll(None, 0, 60_000) == -1
    return libc.poll(None, 0, 60_000)


def ignored_signal_keeps_deadline():
    if os.fork() == 0:
        time.sleep(30)
        os._exit(0)
    return libc.poll(None, 0, 100_000)


WAITS = [
    lambda: time.sleep(100),
    lambda: threading.Event().wait(100),
    lambda: asyncio.run(asyncio.sleep(100)),
    lambda: select.select([silent], [], [], 100)[0],
    lambda: libc.ppoll(None, 0, longs(100, 0), None),
    lambda: libc.syscall(SYS_SELECT, 0, None, None, None, longs(100, 0)),
    lambda: libc.syscall(SYS_NANOSLEEP, longs(100, 0), None),
    lambda: libc.clock_nanosleep(time.CLOCK_REALTIME, 1, longs(*deadline()), None),
    lambda: libc.sem_timedwait(longs(0, 0, 0, 0), longs(*deadline())) != -1,
    lambda: signal.sigtimedwait([signal.SIGUSR1], 100),
    lambda: timerfd(0, longs(25, 0, 25, 0), 4),
    lambda: timerfd(1, longs(0, 0, *deadline()), 1),
    alarm_interrupts_sleep,
    handler_ends_wait,
    ignored_signal_keeps_deadline,
]
for index, wait in enumerate(WAITS):
    began = time.monotonic()
    assert not wait(), index
    assert 100 <= time.monotonic() - began < 101, (index, time.monotonic() - began)

readings = [longs(0, 0) for _ in range(5)]
libc.time(readings[0])
libc.gettimeofday(readings[1], None)
libc.syscall(SYS_TIME, readings[2])
libc.syscall(SYS_GETTIMEOFDAY, readings[3], None)
libc.syscall(SYS_CLOCK_GETTIME, time.CLOCK_REALTIME, readings[4])
assert all(0 <= time.time() - reading[0] < 2 for reading in readings)
print(int(time.time()))
