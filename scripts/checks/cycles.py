"""Find cycles of calls between C files. layers.py runs this check.

File A depends on file B when A names a function that B defines, either to call it
or to take its address. A call inside a header's macro or inline function counts for
each file that uses the macro or function. Calls through a function pointer do not
count for the caller, so a callback breaks a cycle. Neither do the rows of a .def
table, because each file that includes one expands only some of its columns.
"""

import collections
import re
from collections.abc import Iterator

Graph = dict[str, dict[str, dict[str, str]]]

# Relies on clang-format: a function's braces are the only ones alone in the first column.
FUNCTION = re.compile(r"^(?=[A-Za-z_])(static\b)?[^;{}()=#]*?\b(\w+)\([^;{}]*\)\n\{\n(.*?)^\}", re.MULTILINE | re.DOTALL)
MACRO = re.compile(r"^#[ \t]*define[ \t]+(\w+)((?:.*\\\n)*.*)", re.MULTILINE)
# Members and type tags have their own namespaces: match them, but outside the group.
NAME = re.compile(r"(?:\.|->|\b(?:struct|enum|union|goto)\s+)\w+|\b([A-Za-z_]\w*)")
CALL = re.compile(r"(?<![\w.>])(\w+)\(")


def is_variable(name: str, code: str) -> bool:
    """Whether code has a variable, parameter or member with this name."""
    declaration = re.compile(rf"\b(?!return\b|else\b)\w+ \**{name}(?:[,;)\[]| =)|->{name}\b")
    return any(declaration.search(line) for line in code.split("\n") if name in line)


def dependencies(codes: dict[str, str]) -> Graph:
    """Map each .c file to {other file: {function it uses there: name by which it gets there}}.

    codes maps paths to source text without comments and strings."""
    home: dict[str, str] = {}
    defined: dict[str, set[str]] = {}
    expansions: dict[str, set[str]] = collections.defaultdict(set)
    for path, code in codes.items():
        functions = FUNCTION.findall(code)
        if path.endswith(".c"):
            defined[path] = {name for _, name, _ in functions}
            home.update((name, path) for static, name, _ in functions if not static)
        elif path.endswith(".h"):
            for name, body in [function[1:] for function in functions] + MACRO.findall(code):
                expansions[name].update(CALL.findall(body))

    graph: Graph = {}
    for path, own in defined.items():
        used = {name: name for name in set(NAME.findall(codes[path])) - own}
        pending = sorted(used.keys() & expansions.keys())
        while pending:
            outer = pending.pop()
            for name in sorted(expansions.get(outer, set()) - used.keys() - own):
                used[name] = used[outer]
                pending.append(name)
        graph[path] = {}
        for name in used.keys() & home.keys():
            if name + "(" in codes[path] or not is_variable(name, codes[path]):
                graph[path].setdefault(home[name], {})[name] = used[name]
    return graph


def paths_from(start: str, graph: Graph) -> dict[str, str]:
    """Map each file reachable from start to its predecessor on a shortest path."""
    before: dict[str, str] = {}
    queue = collections.deque([start])
    while queue:
        path = queue.popleft()
        for other in sorted(graph[path]):
            if other not in before:
                before[other] = path
                queue.append(other)
    return before


def tangles(graph: Graph) -> Iterator[tuple[tuple[str, ...], list[str]]]:
    """Yield (files that all reach each other, the shortest cycle among them)."""
    reach = {path: paths_from(path, graph) for path in graph}
    for group in sorted({tuple(sorted(other for other in reach[path] if path in reach[other])) for path in graph} - {()}):
        cycles = []
        for start in group:
            cycle = [reach[start][start]]
            while cycle[0] != start:
                cycle.insert(0, reach[start][cycle[0]])
            cycles.append(cycle)
        yield group, min(cycles, key=len)


def check(codes: dict[str, str]) -> Iterator[tuple[str, int, str]]:
    """Yield (path, line, text) for each edge of the shortest cycle of each tangle."""
    graph = dependencies(codes)
    for group, cycle in tangles(graph):
        more = f"; {len(group)} files depend on each other" if len(group) > len(cycle) else ""
        for path, other in zip(cycle, cycle[1:] + cycle[:1]):
            functions = graph[path][other]
            first = next(match for match in NAME.finditer(codes[path]) if match.group(1) in functions.values())
            yield path, codes[path].count("\n", 0, first.start()) + 1, \
                f"call cycle: uses {', '.join(sorted(functions))} of {other}{more}"
