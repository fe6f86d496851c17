"""Writes a program that uses every documented item of one version, so that rustc can judge a later version.

Each use is one line of Rust, which is compiled but never run.
"""

from collections.abc import Iterator
from dataclasses import replace
from typing import NamedTuple

from rustdoc import Api, Item, Json, split_tag
from syntax import Generics, Syntax, UnnameableError

# rustdoc lists these traits, but a program on stable Rust cannot depend on them.
UNSTABLE_TRAITS = {"Freeze", "StructuralPartialEq", "TrivialClone", "UnsafeUnpin"}
# Names for the lifetimes that `&self` and an `impl` header elide.
THIS = "'this"
HEADER = "'header"


class Use(NamedTuple):
    """A line of Rust, and what to report if it does not compile."""

    label: str
    code: str


def write_function(generics: Generics, signature: str, body: str, qualifier: str = "") -> str:
    return f"const _: () = {{ {qualifier} fn f{generics.declaration()}{signature} {generics.where()} {{ {body} }} }};"


def require_type(place: str, type: str) -> str:
    """Returns a statement that needs exactly this type. Unlike references, raw pointers have no deref coercion."""
    return f"let _: *const {type} = &raw const {place};"


def require_bound(generics: Generics, type: str, bound: str) -> str:
    """Returns an item that compiles if the bounds of `generics` imply that the type meets this bound."""
    inner = generics + Generics((), (f"{type}: {bound}",))
    # The parameter brings the type's implied bounds into scope, such as `T: 'a` for `&'a T`.
    signature = f"(x: std::marker::PhantomData<{type}>)"
    body = f"fn g{inner.declaration()}{signature} {inner.where()} {{}} g::{inner.arguments(with_lifetimes=False)}(x)"
    return write_function(generics, signature, body)


def write_pattern(item: Item, path: str, values: dict[str, str], rest: str = "") -> str:
    """Returns a literal or a pattern in the form that the struct or variant declares: unit, tuple or named fields."""
    kind, content = split_tag(item.inner["kind"])
    if content is None and not rest:
        return path
    if kind == "tuple" and not rest:
        return f"{path}({', '.join(values.values())})"
    return f"{path} {{ {''.join(f'{name}: {value}, ' for name, value in values.items())}{rest} }}"


class Program:
    """Generates the uses of one version. An enum with a path in `growing` gets no exhaustive match."""

    def __init__(self, api: Api, foreign_paths: dict[str, str], growing: set[str]) -> None:
        self.api = api
        self.foreign_paths = foreign_paths
        self.growing = growing
        # The documented items whose types cannot be checked, with the reason.
        self.unchecked: list[str] = []

    def imports(self) -> Iterator[Use]:
        for item in self.api.documented():
            for path in item.documented_paths:
                yield Use(path, f"use {path} as _;")
                if item.kind == "enum":
                    # This fails if only a type alias is left of a renamed enum.
                    yield Use(f"the variants of {path}", f"const _: () = {{ use {path}::*; }};")

    def uses(self) -> Iterator[Use]:
        for item in self.api.documented():
            for path in item.documented_paths:
                yield from self._skip_unnameable(path, self._use_item(self._syntax(item), path))
        for impl in self.api.impls:
            if not impl.is_hidden and not impl.inner["is_negative"]:
                try:
                    yield from self._use_impl(self._syntax(impl))
                except UnnameableError:
                    # The type or the trait is not part of the API.
                    continue

    def _syntax(self, item: Item) -> Syntax:
        return Syntax(self.api, item, self.foreign_paths)

    def _skip_unnameable(self, label: str, uses: Iterator[Use]) -> Iterator[Use]:
        try:
            yield from uses
        except UnnameableError as error:
            self.unchecked.append(f"{label} mentions {error}")

    def _use_item(self, syntax: Syntax, path: str) -> Iterator[Use]:
        item = syntax.item
        if item.kind in ("function", "constant", "static"):
            yield from self._use_value(syntax, item, path, path, Generics())
        elif item.kind == "trait":
            yield from self._use_trait(syntax, path)
        elif item.kind in ("struct", "enum", "type_alias"):
            generics = syntax.generics(item.inner["generics"])
            syntax = replace(syntax, self_type=path + generics.arguments())
            # Every path must still lead to the same type.
            same = item.documented_paths[0] + generics.arguments()
            if item.kind == "type_alias":
                same = syntax.type(item.inner["type"])
            yield Use(path, write_function(generics, f"(x: &{syntax.self_type})", require_type("*x", same)))
            if item.kind == "struct":
                yield from self._use_fields(syntax, item, path, generics)
            elif item.kind == "enum":
                yield from self._use_enum(syntax, path, generics)

    def _use_fields(self, syntax: Syntax, item: Item, path: str, generics: Generics) -> Iterator[Use]:
        """Reads each field of a struct or variant, and builds it with a literal if that is possible."""
        fields, is_open = item.fields()
        for field in fields:
            pattern = write_pattern(item, path, {field.name: "value"}, "..")
            try:
                body = f"if let {pattern} = x {{ {require_type('*value', syntax.type(field.inner))} }}"
            except UnnameableError as error:
                self.unchecked.append(f"{path}.{field.name} mentions {error}")
                body = f"if let {pattern} = x {{}}"
            yield Use(f"{path}.{field.name}", write_function(generics, f"(x: &{syntax.self_type})", body))
        if is_open:
            literal = write_pattern(item, path, {field.name: "loop {}" for field in fields})
            yield Use(f"a literal of {path}", write_function(generics, f"() -> {syntax.self_type}", literal))

    def _use_enum(self, syntax: Syntax, path: str, generics: Generics) -> Iterator[Use]:
        item = syntax.item
        variants = item.look_up(item.inner["variants"])
        arms = [f"{path}::{variant.name} {{ .. }} => {{}}" for variant in variants]
        if item.is_non_exhaustive or self.growing.intersection(item.paths):
            arms.append("_ => {}")
        body = f"match *x {{ {' '.join(arms)} }}"
        yield Use(f"a match on {path}", write_function(generics, f"(x: &{syntax.self_type})", body))
        for variant in variants:
            if not variant.is_hidden:
                yield from self._use_fields(syntax, variant, f"{path}::{variant.name}", generics)

    def _use_value(self, syntax: Syntax, item: Item, label: str, path: str, outer: Generics) -> Iterator[Use]:
        """Reads a constant, or calls a function from a wrapper that has the function's promised signature."""
        if item.kind != "function":
            type = syntax.type(item.inner["type"])
            body = f"let value = &{path}; {require_type('*value', type)}"
            if item.name == "ALL" and syntax.self_type in self.growing:
                # The array of all variants grows with its enum.
                body = f"let _: &[{syntax.self_type}] = &{path};"
            yield Use(label, write_function(outer, "()", body))
            return
        inputs = item.inner["sig"]["inputs"]
        output = item.inner["sig"]["output"]
        own = syntax.generics(item.inner["generics"])
        generics = outer + own
        types = [syntax.type(type) for _, type in inputs]
        result_syntax = syntax
        if inputs and inputs[0][0] == "self" and "borrowed_ref" in inputs[0][1]:
            # The wrapper has no `self`, so it must spell out what the result borrows from.
            result_syntax = replace(syntax, elided=inputs[0][1]["borrowed_ref"]["lifetime"] or THIS)
            types[0] = result_syntax.type(inputs[0][1])
            generics += Generics((result_syntax.elided,))
        names = [f"a{index}" for index in range(len(types))]
        parameters = f"({', '.join(f'{name}: {type}' for name, type in zip(names, types, strict=True))})"
        signature = parameters + (f" -> {result_syntax.type(output)}" if output else "")
        call = f"{path}::{own.arguments(with_lifetimes=False)}({', '.join(names)})"
        if item.inner["header"]["is_async"]:
            yield Use(label, write_function(generics, signature, f"{call}.await", "async"))
            if not item.inner["generics"]["params"] and all(name.startswith("'") for name in outer.parameters):
                body = f"fn g(_: impl Send) {{}} g({call})"
                yield Use(f"the future of {label}: Send", write_function(generics, parameters, body))
        else:
            qualifier = "const" if item.inner["header"]["is_const"] else ""
            yield Use(label, write_function(generics, signature, call, qualifier))

    def _use_impl(self, syntax: Syntax) -> Iterator[Use]:
        impl = syntax.item
        header = replace(syntax, elided=HEADER)
        owner = header.type(impl.inner["for"])
        syntax = replace(syntax, self_type=owner)
        header = replace(header, self_type=owner)
        generics = header.generics(impl.inner["generics"])
        members = [member for member in impl.look_up(impl.inner["items"]) if not member.is_hidden]
        if (trait := impl.inner["trait"]) is None:
            if HEADER in owner:
                generics += Generics((HEADER,))
            for member in members:
                label = f"{owner}::{member.name}"
                uses = self._use_value(syntax, member, label, f"<{owner}>::{member.name}", generics)
                yield from self._skip_unnameable(label, uses)
        elif trait["path"].rpartition("::")[2] not in UNSTABLE_TRAITS:
            types = [member for member in members if member.kind == "assoc_type"]
            bound = header.path(trait, [f"{member.name} = {header.type(member.inner['type'])}" for member in types])
            yield Use(f"{owner}: {bound}", require_bound(generics + Generics((HEADER,)), owner, bound))

    def _use_trait(self, syntax: Syntax, path: str) -> Iterator[Use]:
        item = syntax.item
        members = [member for member in item.look_up(item.inner["items"]) if not member.is_hidden]
        caller = replace(syntax, self_type="This")
        generics = caller.generics(item.inner["generics"])
        trait = path + generics.arguments()
        generics += Generics(("This",), (f"This: {trait}",))
        for member in members:
            name = f"<This as {trait}>::{member.name}"
            if member.kind == "assoc_type":
                bounds = caller.bounds(member.inner["bounds"])
                yield Use(f"{path}::{member.name}", require_bound(generics, name, bounds))
            else:
                yield from self._use_value(caller, member, f"{path}::{member.name}", name, generics)
        if item.inner["is_dyn_compatible"] and all(member.kind != "assoc_type" for member in members):
            yield Use(f"dyn {path}", write_function(generics, f"(_: &dyn {trait})", ""))
        # A sealed trait ends here, because its supertrait is unnameable.
        yield Use(f"the supertraits of {path}", require_bound(generics, "This", caller.bounds(item.inner["bounds"])))
        if not any("generic" in impl.inner["for"] for impl in item.look_up(item.inner["implementations"])):
            required = [member for member in members if is_required(member.inner)]
            yield Use(f"a minimal implementation of {path}", write_implementation(syntax, trait, required))
            yield Use(f"a full implementation of {path}", write_implementation(syntax, trait, members))


def is_required(member: Json) -> bool:
    """Returns whether an implementation must define this method, constant or type."""
    return not next(member[key] for key in ("has_body", "value", "type") if key in member)


def write_implementation(syntax: Syntax, trait: str, members: list[Item]) -> str:
    """Implements a trait for a type of which nothing is known except for the promised supertraits."""
    own = Generics(("Unknown",))
    predicates = [f"Self: {syntax.bounds(syntax.item.inner['bounds'])}"]
    definitions = []
    for member in members:
        if member.kind == "assoc_type":
            own += Generics((f"Any{member.name}",))
            predicates.append(f"Any{member.name}: {syntax.bounds(member.inner['bounds'])}")
            definitions.append(f"type {member.name} = Any{member.name};")
        elif member.kind == "assoc_const":
            definitions.append(f"const {member.name}: {syntax.type(member.inner['type'])} = panic!();")
        else:
            definitions.append(write_method(syntax, member))
    generics = syntax.generics(syntax.item.inner["generics"]) + own + Generics((), tuple(predicates))
    return (
        f"const _: () = {{ struct Mine{own.declaration()}({', '.join(own.parameters)}); "
        f"impl{generics.declaration()} {trait} for Mine{own.arguments()} {generics.where()} "
        f"{{ {' '.join(definitions)} }} }};"
    )


def write_method(syntax: Syntax, method: Item) -> str:
    generics = syntax.generics(method.inner["generics"])
    signature = method.inner["sig"]
    inputs = ", ".join(f"{name if name == 'self' else '_'}: {syntax.type(type)}" for name, type in signature["inputs"])
    output = syntax.type(signature["output"]) if signature["output"] else "()"
    qualifier = "async" if method.inner["header"]["is_async"] else ""
    body = "async { loop {} }" if output.startswith("(impl std::future::Future") else "loop {}"
    return f"{qualifier} fn {method.name}{generics.declaration()}({inputs}) -> {output} {generics.where()} {{ {body} }}"
