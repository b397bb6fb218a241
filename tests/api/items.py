"""Finds the public items in rustdoc's JSON, following re-exports from one crate to another."""

import json
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from syntax import Json

# These words in its README mark a crate that users must not depend on.
INTERNAL = "This crate is internal"


@dataclass(frozen=True)
class Item:
    """A definition, and the crate that contains it."""

    crate: Json
    json: Json

    def definition(self) -> tuple[str, ...]:
        return tuple(self.crate["paths"][str(self.json["id"])]["path"])


class Libraries:
    """The documented crates."""

    def __init__(self, files: list[str]) -> None:
        self.crates: list[Json] = [json.loads(Path(file).read_bytes()) for file in files]
        self.definitions: dict[tuple[str, ...], Item] = {}
        for crate in self.crates:
            for identifier, summary in crate["paths"].items():
                if summary["crate_id"] == 0 and identifier in crate["index"]:
                    key = (summary["kind"], *summary["path"])
                    self.definitions[key] = Item(crate, crate["index"][identifier])

    def public_items(self) -> Iterator[tuple[str, Item]]:
        """Yields each path that users may write, and the item that it names."""
        for crate in self.crates:
            root = crate["index"][str(crate["root"])]
            if INTERNAL not in (root["docs"] or ""):
                yield from self.members(Item(crate, root), root["name"])

    def members(self, module: Item, prefix: str) -> Iterator[tuple[str, Item]]:
        for identifier in module.json["inner"]["module"]["items"]:
            member = module.crate["index"][str(identifier)]
            item: Item | None = Item(module.crate, member)
            path = f"{prefix}::{member['name']}"
            if use := member["inner"].get("use"):
                item = self.find(module.crate, str(use["id"]))
                path = prefix if use["is_glob"] else f"{prefix}::{use['name']}"
            if item and "module" in item.json["inner"]:
                yield from self.members(item, path)
            elif item:
                yield path, item

    def find(self, crate: Json, identifier: str) -> Item | None:
        """Returns `None` for an item that is hidden, or that belongs to a dependency."""
        if identifier in crate["index"]:
            return Item(crate, crate["index"][identifier])
        summary = crate["paths"].get(identifier)
        return self.definitions.get((summary["kind"], *summary["path"])) if summary else None
