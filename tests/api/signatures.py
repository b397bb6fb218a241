"""Prints a Rust file that compiles only while a version's public items keep their signatures.

    python3 tests/api/signatures.py target/doc/seedbed*.json

The file calls each function, takes each struct and enum apart, implements each trait, and requires
each type's traits. `book/src/contributing/releasing.md` has the command that writes the input.
"""

import re
import sys
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace

from items import Libraries
from syntax import Json, Syntax, Unnamed, parameters, variant

NO_GENERICS: Json = {"params": [], "where_predicates": []}
UNSTABLE_TRAITS = ("Freeze", "StructuralPartialEq", "TrivialClone", "UnsafeUnpin")


def members(syntax: Syntax, identifiers: list[int | None]) -> list[Json]:
    return [syntax.crate["index"][str(it)] for it in identifiers if it is not None]


def applied(path: str, generics: Json) -> str:
    return f"{path}<{', '.join(it['name'] for it in generics['params'])}>"


def call(syntax: Syntax, path: str, function: Json, outer: Json) -> str:
    generics, predicates = syntax.generics(outer, function["generics"])
    inputs = function["sig"]["inputs"]
    types = [syntax.type(it) for _, it in inputs]
    if inputs and inputs[0][0] == "self" and (own := inputs[0][1].get("borrowed_ref")):
        syntax = replace(syntax, elided_lifetime=own["lifetime"] or "'this")
        types[0] = types[0].replace("&'_", "&'this", 1)
    names = [it["name"] for it in parameters(function["generics"]) if "lifetime" not in it["kind"]]
    declared = ", ".join(f"a{index}: {it}" for index, it in enumerate(types))
    passed = ", ".join(f"a{index}" for index in range(len(types)))
    header = function["header"]
    prefix = "const " if header["is_const"] else "async " if header["is_async"] else ""
    return (
        f"{prefix}fn f<'this, {generics}>({declared})"
        f" -> {syntax.type(function['sig']['output'])} where {predicates}"
        f"{{ {path}::<{', '.join(names)}>({passed}){'.await' if header['is_async'] else ''} }}"
    )


def match_arm(syntax: Syntax, path: str, item: Json) -> str:
    """Matches a struct or a variant, with `..` only if its users have to write that too."""
    kind, shape = variant(variant(item["inner"])[1]["kind"])
    if kind == "tuple":
        shape = {"fields": shape, "has_stripped_fields": None in shape}
    fields = members(syntax, shape["fields"]) if shape else []
    is_open = "non_exhaustive" in item["attrs"] or (shape and shape["has_stripped_fields"])
    pattern, body = "", ""
    for index, field in enumerate(fields):
        pattern += f"{'' if kind == 'tuple' else 'r#'}{field['name']}: f{index}, "
        with suppress(Unnamed):
            written = syntax.type(field["inner"]["struct_field"])
            body += f"let _: *const {written} = &raw const *f{index}; "
    return f"{path} {{ {pattern}{'..' if is_open else ''} }} => {{ {body}}} "


def take_apart(syntax: Syntax, path: str, item: Json) -> str:
    kind, it = variant(item["inner"])
    syntax = replace(syntax, self_type=applied(path, it["generics"]))
    if kind == "struct":
        arms = match_arm(syntax, path, item)
    else:
        variants = members(syntax, it["variants"])
        arms = "".join(match_arm(syntax, f"{path}::{one['name']}", one) for one in variants)
        if "non_exhaustive" in item["attrs"] or it["has_stripped_variants"] or not variants:
            arms += "_ => {} "
    generics, predicates = syntax.generics(it["generics"])
    return f"fn f<{generics}>(it: &{syntax.self_type}) where {predicates}{{ match it {{ {arms}}} }}"


def implement(syntax: Syntax, path: str, trait: Json, with_defaults: bool) -> str:
    name, body = applied(path, trait["generics"]), ""
    for member in members(syntax, trait["items"]):
        kind, it = variant(member["inner"])
        if not with_defaults and (it.get("has_body") or it.get("value")):
            continue
        own, inner = member["name"], f"<Inner as {name}>::{member['name']}"
        if kind == "assoc_type":
            body += f"type {own} = {inner}; "
        elif kind == "assoc_const":
            body += f"const {own}: {syntax.type(it['type'])} = panic!(); "
        else:
            generics, predicates = syntax.generics(it["generics"])
            inputs = ", ".join(
                f"{'self' if label == 'self' else '_'}: {syntax.type(value)}"
                for label, value in it["sig"]["inputs"]
            )
            output = syntax.type(it["sig"]["output"])
            result = "std::iter::empty()" if "impl std::iter::" in output else "loop {}"
            if output.startswith("(impl std::future::Future"):
                result = "std::future::pending()"
            body += f"fn {own}<{generics}>({inputs}) -> {output} where {predicates}{{ {result} }} "
    generics, predicates = syntax.generics(trait["generics"])
    return (
        f"struct Own<Inner>(Inner); impl<{generics}Inner: {name}> {name} for Own<Inner>"
        f" where {predicates}Self: {syntax.bounds(trait['bounds'])} {{ {body}}}"
    )


def require_trait(syntax: Syntax, block: Json) -> str:
    """The compiler checks a bound that names no parameter. Other implementations are left out."""
    if (
        block["is_negative"]
        or block["trait"]["path"].endswith(UNSTABLE_TRAITS)
        or any("lifetime" not in it["kind"] for it in block["generics"]["params"])
    ):
        return ""
    bound = f"{syntax.self_type}: {syntax.path(block['trait'])}"
    return re.sub(r"'\w+", "'static", f"fn f() where {bound} {{}}")


def checks(syntax: Syntax, path: str, item: Json, outer: Json) -> Iterator[str]:
    kind, it = variant(item["inner"])
    try:
        if kind == "function":
            yield call(syntax, path, it, outer)
        elif kind in ("constant", "assoc_const", "static"):
            generics, predicates = syntax.generics(outer)
            written = syntax.type(it["type"])
            yield f"fn f<{generics}>() where {predicates}{{ let _: &{written} = &{path}; }}"
        elif kind == "type_alias":
            generics, _ = syntax.generics(it["generics"])
            alias, written = applied(path, it["generics"]), syntax.type(it["type"])
            yield f"fn f<{generics}>(it: *const {alias}) {{ let _: *const {written} = it; }}"
        # A trait without members only names its supertraits.
        elif kind == "trait" and it["items"]:
            yield implement(syntax, path, it, with_defaults=False)
            yield implement(syntax, path, it, with_defaults=True)
        elif kind == "impl" and not it["blanket_impl"]:
            syntax = replace(syntax, self_type=syntax.type(it["for"]))
            if it["trait"]:
                yield require_trait(syntax, it)
                return
            for member in members(syntax, it["items"]):
                name = f"<{syntax.self_type}>::{member['name']}"
                yield from checks(syntax, name, member, it["generics"])
        elif kind in ("struct", "enum"):
            for block in members(syntax, it["impls"]):
                yield from checks(syntax, path, block, outer)
            yield take_apart(syntax, path, item)
    except Unnamed as error:
        print(f"left out: {path} uses {error}, which has no public path", file=sys.stderr)


def main() -> None:
    public_paths: dict[tuple[str, ...], str] = {}
    items = []
    for path, item in Libraries(sys.argv[1:]).public_items():
        if public_paths.setdefault(item.definition(), path) == path:
            items.append((Syntax(item.crate, public_paths), path, item.json))
    lines = (line for it in items for line in checks(*it, NO_GENERICS) if line)
    for line in dict.fromkeys(lines):
        print(f"const _: () = {{ {line} }};")


if __name__ == "__main__":
    main()
