#!/usr/bin/env python3
"""The manual page of the tool, from what it tells of itself.

usage: shardgate help -o json | manual.py >shardgate.1
"""

import json
import sys


def text(words):
    """As roff prints it, whatever is in it."""
    words = words.replace("\\", "\\e").replace("-", "\\-")
    return "\\&" + words if words.startswith((".", "'")) else words


def tagged(tag, words):
    return f".TP\n{tag}\n{text(words)}"


def option_line(option):
    name = f"\\fB{text('--' + option['name'])}\\fR"
    if "letter" in option:
        name = f"\\fB{text('-' + option['letter'])}\\fR, {name}"
    return name + (f" \\fI{text(option['value'])}\\fR" if "value" in option else "")


def verb_lines(verb):
    words = f" \\fI{text(verb['words'])}\\fR" if verb["words"] else ""
    end = "" if verb["help"].endswith("?") else "."
    yield tagged(f"\\fB{text(verb['name'])}\\fR{words}", verb["help"][0].upper() + verb["help"][1:] + end)
    for argument in verb["arguments"]:
        name = argument.get("word") or f"--{argument['option']} {argument.get('value', '')}".strip()
        yield f".br\n\\fB{text(name)}\\fR: {text(argument['help'])}."
    if verb["offline"]:
        yield ".br\nWorks with \\fB\\-\\-data\\-dir\\fR."
    if "example" in verb:
        yield f".br\nExample: \\fBshardgate {text(verb['example'])}\\fR"


def page(tool):
    yield f'.TH SHARDGATE 1 "" "shardgate {tool["version"]}" "Shardgate"'
    yield ".SH NAME\nshardgate \\- command-line client of the replicated gateway for ACH payments"
    yield ".SH SYNOPSIS\n.B shardgate\n.I VERB\n.RI [ options ]"
    yield (".SH DESCRIPTION\nAny node of a cluster answers. The command finds the leader, and tries another node if one fails. "
           "\\fBshardgate help\\fR \\fIVERB\\fR describes one verb.")
    yield ".SH VERBS"
    for verb in tool["verbs"]:
        yield from verb_lines(verb)
    yield ".SH OPTIONS\nEvery verb takes " + ", ".join(f"\\fB{text('--' + name)}\\fR" for name in tool["common"]) + "."
    for option in tool["options"]:
        if option["name"] in tool["common"] + ["data-dir", "archive", "key-file"]:
            yield tagged(option_line(option), option["help"])
    yield ".SH EXIT STATUS"
    for status, meaning in enumerate(tool["statuses"]):
        yield tagged(str(status), meaning)
    yield ".SH ENVIRONMENT"
    yield tagged("\\fBSHARDGATE_CONNECT\\fR", "node addresses, in the format of --connect")
    yield tagged("\\fBSHARDGATE_CONFIG\\fR", "the configuration file to use instead of the one in the home directory")
    yield tagged("\\fBSHARDGATE_CLUSTER\\fR", "the configured cluster to use")
    yield ".SH FILES"
    yield tagged("\\fI~/.config/shardgate/config.yaml\\fR", "each cluster's addresses and client certificate")
    yield ".SH SEE ALSO\n.BR shardgated (8)"


def main():
    print("\n".join(page(json.load(sys.stdin))))


if __name__ == "__main__":
    main()
