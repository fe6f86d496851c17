"""Turns the types, bounds and generics of rustdoc JSON back into Rust source."""

from collections.abc import Iterable
from dataclasses import dataclass, replace

from rustdoc import Api, Item, Json, split_tag


class UnnameableError(Exception):
    """A type or trait has no documented path, so a program cannot spell it."""


@dataclass(frozen=True)
class Syntax:
    """Writes the types that occur in one item, as a program outside the workspace would."""

    api: Api
    item: Item
    # Maps the definition of another project's item, which may be in a private module, to a public path.
    foreign_paths: dict[str, str]
    self_type: str = "Self"
    # Replaces elided lifetimes, for places where Rust would not infer the same ones.
    elided: str = "'_"

    def type(self, value: Json) -> str:
        kind, inner = split_tag(value)
        match kind:
            case "resolved_path":
                return self.path(inner)
            case "generic":
                return self.self_type if inner == "Self" else str(inner)
            case "primitive":
                return "!" if inner == "never" else str(inner)
            case "tuple":
                return "(" + "".join(f"{self.type(member)}, " for member in inner) + ")"
            case "slice":
                return f"[{self.type(inner)}]"
            case "array":
                return f"[{self.type(inner['type'])}; {inner['len']}]"
            case "borrowed_ref":
                mutable = "mut " if inner["is_mutable"] else ""
                return f"&{self.lifetime(inner['lifetime'])} {mutable}{self.type(inner['type'])}"
            case "impl_trait":
                return f"(impl {self.bounds(inner)})"
            case "dyn_trait":
                bounds = [self.binder(bound) + self.path(bound["trait"]) for bound in inner["traits"]]
                if inner["lifetime"]:
                    bounds.append(self.lifetime(inner["lifetime"]))
                return f"(dyn {' + '.join(bounds)})"
            case "function_pointer":
                inputs = [type for _, type in inner["sig"]["inputs"]]
                return f"{self.binder(inner)}fn{self.call_signature(inputs, inner['sig']['output'])}"
            case "qualified_path":
                return f"{self.qualifier(inner)}::{inner['name']}{self.arguments(inner['args'])}"
        raise NotImplementedError(f"a type of kind {kind}")

    def qualifier(self, value: Json) -> str:
        """Writes the `<T as Trait>` of an associated type, or just `T` if the trait's arguments are unknown."""
        owner = self.type(value["self_type"])
        trait = value["trait"]
        if trait["path"] or owner == self.self_type != "Self":
            return f"<{owner} as {self.path(trait)}>"
        # rustdoc omits the arguments from the shorthand `T::Name`. That form can become ambiguous once the bounds of
        # an `impl` and of its method are merged, so take them from the item's `where` clause.
        for _, predicate in map(split_tag, self.item.inner.get("generics", {}).get("where_predicates", [])):
            bounds = predicate["bounds"] if predicate.get("type") == value["self_type"] else []
            for kind, bound in map(split_tag, bounds):
                if kind == "trait_bound" and bound["trait"]["id"] == trait["id"] and bound["trait"]["args"]:
                    arguments = {"angle_bracketed": split_tag(bound["trait"]["args"])[1] | {"constraints": []}}
                    return f"<{owner} as {self.path(trait | {'args': arguments})}>"
        return owner

    def lifetime(self, name: str | None) -> str:
        return self.elided if name in (None, "'_") else str(name)

    def path(self, value: Json, constraints: Iterable[str] = ()) -> str:
        key = self.item.key_of(value["id"])
        if key in self.api.items and self.api.items[key].documented_paths:
            name = self.api.items[key].documented_paths[0]
        elif key[0] in self.api.foreign_definitions:
            name = self.foreign_paths.get(key[0], key[0])
        else:
            raise UnnameableError(key[0] or value["path"])
        return name + self.arguments(value["args"], constraints)

    def arguments(self, value: Json | None, constraints: Iterable[str] = ()) -> str:
        kind, inner = split_tag(value or {"angle_bracketed": {"args": [], "constraints": []}})
        if kind == "parenthesized":
            return self.call_signature(inner["inputs"], inner["output"])
        parts = [self.argument(argument) for argument in inner["args"]]
        for constraint in inner["constraints"]:
            kind, binding = split_tag(constraint["binding"])
            text = f" = {self.argument(binding)}" if kind == "equality" else f": {self.bounds(binding)}"
            parts.append(constraint["name"] + text)
        parts.extend(constraints)
        return f"<{', '.join(parts)}>" if parts else ""

    def argument(self, value: Json) -> str:
        kind, inner = split_tag(value)
        if kind == "lifetime":
            return self.lifetime(inner)
        return self.type(inner) if kind == "type" else str(inner["value"] or inner["expr"])

    def call_signature(self, inputs: list[Json], output: Json | None) -> str:
        """Writes the parameters and result of `fn` or `Fn`, which have their own scope for elided lifetimes."""
        syntax = replace(self, elided="'_")
        return f"({', '.join(map(syntax.type, inputs))})" + (f" -> {syntax.type(output)}" if output else "")

    def binder(self, value: Json) -> str:
        names = [parameter["name"] for parameter in value["generic_params"]]
        return f"for<{', '.join(names)}> " if names else ""

    def bounds(self, values: list[Json]) -> str:
        parts = []
        for kind, inner in map(split_tag, values):
            if kind == "trait_bound":
                maybe = "?" if inner["modifier"] == "maybe" else ""
                parts.append(self.binder(inner) + maybe + self.path(inner["trait"]))
            elif kind == "outlives":
                parts.append(self.lifetime(inner))
            else:
                names = [captured.get("param") or self.lifetime(captured["lifetime"]) for captured in inner]
                parts.append(f"use<{', '.join(names)}>")
        return " + ".join(parts)

    def generics(self, value: Json) -> "Generics":
        parameters = []
        predicates = []
        for parameter in value["params"]:
            name = parameter["name"]
            kind, inner = split_tag(parameter["kind"])
            if kind == "const":
                parameters.append(f"const {name}: {self.type(inner['type'])}")
            # A synthetic parameter is an `impl Trait` argument, which is written where it occurs.
            elif not inner.get("is_synthetic") and name != "'_":
                parameters.append(name)
                if bounds := " + ".join(inner["outlives"]) if kind == "lifetime" else self.bounds(inner["bounds"]):
                    predicates.append(f"{name}: {bounds}")
        for kind, inner in map(split_tag, value["where_predicates"]):
            if kind == "lifetime_predicate":
                predicates.append(f"{inner['lifetime']}: {' + '.join(inner['outlives'])}")
            else:
                predicates.append(f"{self.binder(inner)}{self.type(inner['type'])}: {self.bounds(inner['bounds'])}")
        return Generics(tuple(parameters), tuple(predicates))


@dataclass(frozen=True)
class Generics:
    """Generic parameters, and all their bounds as the predicates of a `where` clause."""

    parameters: tuple[str, ...] = ()
    predicates: tuple[str, ...] = ()

    def __add__(self, other: "Generics") -> "Generics":
        parameters = sorted(dict.fromkeys(self.parameters + other.parameters), key=lambda it: not it.startswith("'"))
        return Generics(tuple(parameters), self.predicates + other.predicates)

    def declaration(self) -> str:
        return f"<{', '.join(self.parameters)}>"

    def arguments(self, with_lifetimes: bool = True) -> str:
        names = [parameter.removeprefix("const ").partition(":")[0] for parameter in self.parameters]
        names = [name for name in names if with_lifetimes or not name.startswith("'")]
        return f"<{', '.join(names)}>"

    def where(self) -> str:
        return f"where {', '.join(self.predicates)}"
