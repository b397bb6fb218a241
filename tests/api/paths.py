"""Prints a Rust program that compiles only while a version's public paths exist.

    python3 tests/api/paths.py target/doc/seedbed*.json

`book/src/contributing/releasing.md` has the command that writes the input.
"""

import sys

from items import Libraries


def main() -> None:
    print("#![allow(unused_imports, deprecated)]")
    for path in sorted({path for path, _ in Libraries(sys.argv[1:]).public_items()}):
        print(f"use {path} as _;")
    print("fn main() {}")


if __name__ == "__main__":
    main()
