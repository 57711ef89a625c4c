#!/usr/bin/env python3
"""Downloads a conda-forge package and keeps some of its programs. Used by tools/install.

    tools/setup/install_kubernetes.py PACKAGE SHA256 DIRECTORY PROGRAM...

PACKAGE is a path within the channel. DIRECTORY receives the programs and their licences.
Requires py-rattler on PYTHONPATH. Exit code 1: the download failed or has another checksum.
"""

import asyncio
import pathlib
import sys
import tempfile

import rattler
from rattler import package_streaming


def main():
    package, checksum, directory = sys.argv[1], sys.argv[2], pathlib.Path(sys.argv[3])
    url = rattler.Channel("conda-forge").base_url + package
    with tempfile.TemporaryDirectory(dir=directory) as scratch:
        unpacked = pathlib.Path(scratch)
        try:
            digest, _ = asyncio.run(
                package_streaming.download_and_extract(rattler.Client(), url, unpacked))
        except OSError as error:
            sys.exit(f"{url}: {error}")
        if digest.hex() != checksum:
            sys.exit(f"{url}: expected SHA-256 {checksum}, got {digest.hex()}")
        for program in sys.argv[4:]:
            (unpacked / "bin" / program).rename(directory / program)
        (unpacked / "info/licenses").rename(directory / "licenses")


if __name__ == "__main__":
    main()
