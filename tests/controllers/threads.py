"""Threads for the test programs. Importing threading takes a fifth of their start; see wire.py."""

import _thread


def start(function, *arguments):
    """Calls the function in a thread that ends with the process."""
    _thread.start_new_thread(function, arguments)


class Event:
    """Like threading.Event, for one waiting thread."""

    def __init__(self):
        self._is_set = False
        self._wakeup = _thread.allocate_lock()  # It is free after each set().

    def is_set(self):
        return self._is_set

    def set(self):
        self._is_set = True
        try:
            self._wakeup.release()
        except RuntimeError:
            pass  # It is free already.

    def clear(self):
        self._is_set = False

    def wait(self, timeout=None):
        self._wakeup.acquire(blocking=False)
        if not self._is_set:
            self._wakeup.acquire(timeout=-1 if timeout is None else timeout)
