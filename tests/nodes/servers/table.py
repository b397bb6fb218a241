"""A table of small programs, whose results must be the same on the real kernel and under Seedbed.

A script writes the results to the file that its first argument names. With a second argument, it
runs only the program of that name, which may use something that is not simulated.
"""

import errno
import sys
from collections.abc import Callable
from pathlib import Path

Program = Callable[[], object]
TABLE: list[Program] = []


def compared(program: Program) -> Program:
    """Adds a program to the table."""
    TABLE.append(program)
    return program


def attempt(call: Callable[..., object], *arguments: object) -> object:
    """Returns the result of a call, or the name of its error."""
    try:
        return call(*arguments)
    except OSError as error:
        return errno.errorcode[error.errno or 0]


def main(named: dict[str, Program]) -> None:
    """Runs the programs that the arguments ask for."""
    programs = [named[name] for name in sys.argv[2:]] or TABLE
    lines = [f"{program.__name__}: {attempt(program)}\n" for program in programs]
    Path(sys.argv[1]).write_text("".join(lines), encoding="utf-8")
