#!/usr/bin/env python3
"""What is named must exist: in documents files that are linked to, paths that are
quoted, and names in code quotes with an underscore, functions and tests above all;
in C code documents. In a table whose last column is headed "test" they must be tests
that run. Every row of the tables of events and log events must be used.

usage: names.py [ROOT]
"""

import fnmatch
import os
import re

import source

TOP = ("proto", "storage", "shard", "supervisor", "tests", "scripts", "docs")
LINK = re.compile(r"\]\(([^)#\s]+)(#[^)\s]*)?\)")
QUOTE = re.compile(r"`([^`\n]+)`")
NAME = re.compile(r"^([a-z][a-z0-9]*(?:_[a-z0-9]+)+)(\(\))?$")
PATH = re.compile(r"^(?:%s)/[\w./*-]+$" % "|".join(TOP))
# What a document asks its reader to put something into.
PLACEHOLDER = re.compile(r"[A-Z]{3,}(?!\w*\.md)")
DOCUMENT = re.compile(r"(?<![\w./-])([\w./-]+\.md)\b")
EVENT_TABLES = {"proto/base/log_events.def": r"\b(?:LOG\(|LOG_AT\([^,]+,)\s*(\w+),", "shard/state/rows/events.def": r"\bEVENT_(\w+)"}
# Names of ctest are made of a prefix and a name that stands somewhere.
CTEST = re.compile(r"^(?:sim_anomaly|sim|cluster|attack|check)_(\w+)$")
# Tests in C are functions that cmocka is given, in Python those that a file names again or that begin with test_;
# files of either, and scenarios, are named without their extension.
CMOCKA = re.compile(r"\bcmocka_unit_test\w*\((\w+)")
DEFINED = re.compile(r"^def ((?:test|attack)_\w+)\(", re.MULTILINE)
TEST_FILE = re.compile(r"^tests/(?:unit[\w/]*|cluster|attack|fuzz|sim/scenarios)/(\w+)(?:\.\w+)?$")
# Of libraft, and of nobody.
ELSEWHERE = {"capacity_threshold", "module_verb"}
BINARY = (".png", ".gz", ".zst", ".xz", ".bin")


def is_text(name):
    return not name.endswith(BINARY) and "/corpus/" not in name


def words_of(root, names):
    """Every word of what is no document."""
    words = set()
    for name in names:
        if not name.endswith(".md") and is_text(name) and not os.path.islink(os.path.join(root, name)):
            words.update(re.findall(r"[A-Za-z_]\w*", source.read(root, name)))
            words.add(os.path.splitext(os.path.basename(name))[0])
    return words


def is_ctest(name, words):
    made = CTEST.match(name)
    return made is not None and (made[1] in words or "test_" + made[1] in words)


def is_known(name, words):
    return name in words or name in ELSEWHERE or is_ctest(name, words)


def exists(path, names):
    path = path.rstrip("/")
    if path == os.path.normpath(source.CORPUS):
        return True  # Left out of the list of files.
    if "*" in path:
        return any(fnmatch.fnmatch(name, path) for name in names)
    return path in names or any(name.startswith(path + "/") for name in names) or path + ".h" in names


def check(name, text, names, words):
    here = os.path.dirname(name)
    for number, line in enumerate(text.split("\n"), 1):
        for target, _ in LINK.findall(line):
            if ":" not in target and not exists(os.path.normpath(os.path.join(here, target)), names):
                yield name, number, f"{target}: no such file"
        for quoted in QUOTE.findall(line):
            match = NAME.match(quoted)
            if match and not is_known(match[1], words):
                yield name, number, f"{match[1]}: nothing has this name"
            if PATH.match(quoted) and not PLACEHOLDER.search(quoted) and not exists(quoted, names):
                yield name, number, f"{quoted}: no such file"


def tests_of(root, names):
    """Everything that can be named as a test."""
    tests = {match[1] for match in map(TEST_FILE.match, names) if match}
    for name in names:
        if name.startswith("tests/") and name.endswith(".c"):
            tests.update(CMOCKA.findall(source.read(root, name)))
        elif name.startswith("tests/") and name.endswith(".py"):
            text = source.read(root, name)
            tests.update(test for test in DEFINED.findall(text)
                         if test.startswith("test_") or len(re.findall(rf"\b{test}\b", text)) > 1)
    return tests


def check_tests(name, text, tests, words):
    """The last column of tables that end with a column of tests."""
    in_table = False
    for number, line in enumerate(text.split("\n"), 1):
        cells = [cell.strip() for cell in line.split("|")]
        in_table = line.startswith("|") and (in_table or cells[-2] == "test")
        for quoted in QUOTE.findall(cells[-2]) if in_table else ():
            if re.fullmatch(r"\w+", quoted) and quoted not in tests and not is_ctest(quoted, words):
                yield name, number, f"{quoted}: no test that runs has this name"


def check_code(name, text, names):
    for number, line in enumerate(text.split("\n"), 1):
        for target in DOCUMENT.findall(line):
            if name.startswith("scripts/reference/"):  # These print pages of docs/reference, which link to the pages above.
                target = target.removeprefix("../")
            if target not in names and "docs/" + target not in names:
                yield name, number, f"{target}: no such document"


def check_events(root, names):
    """Each row of the tables of events is used."""
    code = "".join(source.read(root, name) for name in names if name.endswith(".c") and not name.startswith("tests/"))
    for table, pattern in EVENT_TABLES.items():
        used = set(re.findall(pattern, code))
        for number, line in enumerate(source.read(root, table).split("\n") if table in names else [], 1):
            row = re.match(r"\w*EVENT\((\w+),", line)
            if row and row[1] not in used:
                yield table, number, f"{row[1]}: nothing makes this event"


def main():
    root = source.root_argument()
    names = set(source.files(root, None))
    words = words_of(root, names)
    tests = tests_of(root, names)
    problems = []
    for name in sorted(names):
        if name.endswith(".md"):
            problems += check(name, source.read(root, name), names, words)
            problems += check_tests(name, source.read(root, name), tests, words)
        elif name.endswith((".c", ".h", ".proto")):
            problems += check_code(name, source.read(root, name), names)
    problems += check_events(root, names)
    source.report(problems)


if __name__ == "__main__":
    main()
