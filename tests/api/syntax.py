"""Writes the types in rustdoc's JSON as Rust source that another crate can compile."""

from dataclasses import dataclass, replace
from typing import Any

Json = dict[str, Any]

FACADES = {"clap_builder": "clap", "serde_core": "serde"}


class Unnamed(Exception):
    """A type has no public path, so no other crate can write it."""


def variant(value: Json | str) -> tuple[str, Any]:
    """Returns the name and the contents of an enum's value."""
    return (value, None) if isinstance(value, str) else next(iter(value.items()))


@dataclass(frozen=True)
class Syntax:
    """The names that are in effect where a type is written."""

    crate: Json
    public_paths: dict[tuple[str, ...], str]
    self_type: str = "Self"
    elided_lifetime: str = "'_"

    def name(self, identifier: int) -> str:
        if str(identifier) not in self.crate["paths"]:
            raise Unnamed("a hidden item")
        path = self.crate["paths"][str(identifier)]["path"]
        if path[0] in ("std", "core", "alloc"):
            return f"std::{path[1]}::{path[-1]}"
        if path[0] == "ratatui_core":
            return f"ratatui::{path[1]}::{path[-1]}"
        if not path[0].startswith("seedbed"):
            return f"{FACADES.get(path[0], path[0])}::{path[-1]}"
        if tuple(path) not in self.public_paths:
            raise Unnamed("::".join(path))
        return self.public_paths[tuple(path)]

    def path(self, path: Json) -> str:
        return self.name(path["id"]) + self.arguments(path["args"])

    def lifetime(self, name: str | None) -> str:
        return name if name and name != "'_" else self.elided_lifetime

    def arguments(self, arguments: Json | None) -> str:
        if not arguments:
            return ""
        kind, it = variant(arguments)
        if kind == "parenthesized":
            return self.call(it["inputs"], it["output"])
        parts = [self.type(argument) for argument in it["args"]]
        for constraint in it["constraints"]:
            kind, value = variant(constraint["binding"])
            term = f" = {self.type(value)}" if kind == "equality" else f": {self.bounds(value)}"
            parts.append(constraint["name"] + term)
        return f"<{', '.join(parts)}>" if parts else ""

    def call(self, inputs: list[Json], output: Json | None) -> str:
        inner = replace(self, elided_lifetime="'_")
        return f"({', '.join(map(inner.type, inputs))}) -> {inner.type(output)}"

    def binder(self, owner: Json) -> str:
        names = ", ".join(it["name"] for it in owner["generic_params"])
        return f"for<{names}> " if names else ""

    def bounds(self, bounds: list[Json]) -> str:
        parts = []
        for kind, it in map(variant, bounds):
            if kind == "trait_bound":
                maybe = "?" if it["modifier"] == "maybe" else ""
                parts.append(self.binder(it) + maybe + self.path(it["trait"]))
            elif kind == "outlives":
                parts.append(self.lifetime(it))
        return " + ".join(parts)

    def type(self, value: Json | None) -> str:
        kind, it = variant(value or {"tuple": []})
        match kind:
            case "type":
                return self.type(it)
            case "lifetime":
                return self.lifetime(it)
            case "const":
                return str(it["expr"])
            case "resolved_path":
                return self.path(it)
            case "generic" | "primitive":
                return {"Self": self.self_type, "never": "!"}.get(it, str(it))
            case "tuple":
                return f"({''.join(self.type(part) + ',' for part in it)})"
            case "slice":
                return f"[{self.type(it)}]"
            case "array":
                return f"[{self.type(it['type'])}; {it['len']}]"
            case "borrowed_ref":
                mutable = "mut " if it["is_mutable"] else ""
                return f"&{self.lifetime(it['lifetime'])} {mutable}{self.type(it['type'])}"
            case "impl_trait":
                return f"(impl {self.bounds(it)})"
            case "dyn_trait":
                parts = [self.binder(part) + self.path(part["trait"]) for part in it["traits"]]
                parts += [self.lifetime(it["lifetime"])] if it["lifetime"] else []
                return f"(dyn {' + '.join(parts)})"
            case "function_pointer":
                inputs = [input_type for _, input_type in it["sig"]["inputs"]]
                return f"{self.binder(it)}fn{self.call(inputs, it['sig']['output'])}"
            case "qualified_path":
                owner = f"<{self.type(it['self_type'])} as {self.path(it['trait'])}>"
                return f"{owner}::{it['name']}{self.arguments(it['args'])}"
        raise ValueError(f"unknown kind of type: {kind}")

    def generics(self, *scopes: Json) -> tuple[str, str]:
        """Returns the parameters and the `where` predicates of nested scopes."""
        lifetimes, others, predicates = "", "", ""
        for scope in scopes:
            for parameter in parameters(scope):
                name, (kind, it) = parameter["name"], variant(parameter["kind"])
                if kind == "lifetime":
                    lifetimes += f"{name}: {' + '.join(it['outlives'])}, "
                elif kind == "const":
                    others += f"const {name}: {self.type(it['type'])}, "
                else:
                    others += f"{name}: {self.bounds(it['bounds'])}, "
            for kind, it in map(variant, scope["where_predicates"]):
                if kind == "bound_predicate":
                    subject = self.binder(it) + self.type(it["type"])
                    predicates += f"{subject}: {self.bounds(it['bounds'])}, "
                else:
                    predicates += f"{it['lifetime']}: {' + '.join(it['outlives'])}, "
        return lifetimes + others, predicates


def parameters(generics: Json) -> list[Json]:
    """Returns the named parameters, without those that `impl Trait` arguments imply."""
    return [it for it in generics["params"] if not it["name"].startswith("impl ")]
