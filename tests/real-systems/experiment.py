"""Reads the files in experiments/, and adds runs to them."""

import json
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Literal

FOLDER = Path(__file__).parent / "experiments"
SITES = (1, 2, 3)


@dataclass(frozen=True)
class Session:
    """A client that repeats one operation. README.md describes the fields."""

    name: str
    f: Literal["read", "write", "delete"]
    key: str
    think_ms: float
    node: int = 1
    pinned: bool = False
    side: int | None = None
    serializable: bool = False
    wait: int = 0
    w: int | str = "majority"
    mode: str = "primary"
    r: int = 2
    keys: int = 0
    start_s: float = 0
    count: int | None = None


@dataclass(frozen=True)
class Fault:
    """A fault at one site. It is permanent if `until_s` is None."""

    kind: Literal["kill", "stop", "isolate"]
    site: int
    at_s: float
    until_s: float | None


@dataclass(frozen=True)
class Experiment:
    """A system's settings, a network, a load and at most one fault."""

    system: str
    name: str
    config: dict[str, str | int | bool]
    delay_ms: float
    duration_s: float
    sessions: list[Session]
    fault: Fault | None
    delay_n1_n3_ms: float | None = None
    needs_prediction: bool = False

    def delay_s(self, source: int, target: int) -> float:
        """Returns the one-way delay between two sites."""
        if {source, target} == {1, 3} and self.delay_n1_n3_ms is not None:
            return self.delay_n1_n3_ms / 1000
        return 0 if source == target else self.delay_ms / 1000

    def surviving_sites(self) -> list[int]:
        """Returns the sites that no permanent fault affects."""
        lost = self.fault.site if self.fault and self.fault.until_s is None else None
        return [site for site in SITES if site != lost]


def load_experiments() -> list[Experiment]:
    """Returns the experiments of all systems."""
    return [
        Experiment(
            system=path.stem,
            name=entry["name"],
            config=entry["config"],
            delay_ms=entry["delay_ms"],
            duration_s=entry["duration_s"],
            sessions=[Session(**session) for session in entry["sessions"]],
            fault=entry["fault"] and Fault(**entry["fault"]),
            delay_n1_n3_ms=entry.get("delay_n1_n3_ms"),
            needs_prediction="predicted" in entry and entry["predicted"] is None,
        )
        for path in sorted(FOLDER.glob("*.json"))
        for entry in json.loads(path.read_text())
    ]


def store_run(experiment: Experiment, run: dict[str, Any]) -> None:
    """Appends a run to the experiment's file, and keeps all other fields."""
    path = FOLDER / f"{experiment.system}.json"
    entries = json.loads(path.read_text())
    next(entry for entry in entries if entry["name"] == experiment.name)["runs"].append(run)
    draft = path.with_suffix(".tmp")
    draft.write_text("[\n" + ",\n".join(map(format_entry, entries)) + "\n]\n")
    draft.replace(path)


def format_entry(entry: dict[str, Any]) -> str:
    """Gives each field, session and run one line, so that diffs are readable."""
    fields = []
    for name, value in entry.items():
        text = json.dumps(value)
        if name in ("sessions", "runs") and value:
            text = "[\n" + ",\n".join(f"      {json.dumps(item)}" for item in value) + "\n    ]"
        fields.append(f'    "{name}": {text}')
    return "  {\n" + ",\n".join(fields) + "\n  }"
