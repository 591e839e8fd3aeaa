#!/usr/bin/env python3
"""Every order of events in the life of one file, for each class of endpoint.

Two leaders, of which the first may stand still at any moment and go on later, or be dead; a
server that carries out requests whenever it likes, also those whose sender has given up; a bank
that takes the file as soon as it is there; people who cancel, take the file for delivery by hand, or decide about a hold by what the
bank tells. After each event: never twice, never half (but for class direct), never recorded
and missing, and somebody always has something to do until the file rests. Leaders walk by the
table of steps.txt, which is the program's (test_shard_upload_model).

What is assumed (docs/design/upload.md): a server never carries out two renames of one name at the same
moment, and no request waits there for longer than settle, or not so that it dies half way.

usage: upload.py [--trace]   all classes; then protocols with a mistake in them, which must fail
"""

import collections
import os
import sys

HERE = os.path.dirname(os.path.abspath(__file__))
TERMS = 2
RESTS = ("uploaded", "resolved", "abandoned", "hold", "fenced", "by_hand")

Row = collections.namedtuple("Row", "state attempt pushed cancel word")  # What the log says.
Leader = collections.namedtuple("Leader", "step attempt view waits may_push settled saw_final")
World = collections.namedtuple("World", "term row leaders names half taken net lost torn words cancels")
Request = collections.namedtuple("Request", "sender op attempt phase")  # sender None: nobody waits.


def read_table():
    table = {}
    with open(os.path.join(HERE, "steps.txt"), encoding="utf-8") as f:
        for line in f:
            if line.strip() and not line.startswith("#"):
                step, rest = line.split(":")
                table[step] = set(rest.split())
    return table


TABLE = read_table()


def along(*steps):
    """The last of these steps, each of which may follow the one before."""
    for before, after in zip(steps, steps[1:]):
        if after != "start" and after not in TABLE[before]:
            sys.exit(f"the model goes from {before} to {after}, and the table does not")
    return steps[-1]


# --- The log: what a command makes of the row; None: refused ----------------------------------


def end_by_word(row):
    if row.word == "take":
        return Row("fenced", row.attempt, False, False, None)
    if row.word == "resend":
        return Row("sealed", row.attempt, False, False, None)
    return Row("resolved" if row.word == "uploaded" else "abandoned", row.attempt, row.pushed, False, None)


def applied(kind, row, attempt, command):
    is_token = row.state == "staged" and attempt == row.attempt
    if command == "claim" and row.state in ("sealed", "claimed"):
        return Row("claimed", row.attempt + 1, False, False, None)
    if command == "record" and row.state == "claimed" and attempt == row.attempt:
        return row._replace(state="staged")
    if command == "pushing" and not row.pushed and not row.cancel and (
            is_token if kind == "hold" else row.state == "claimed" and attempt == row.attempt):
        return row._replace(state="staged", pushed=True)
    if command == "uploaded" and is_token and (kind == "full" or row.pushed):
        return row._replace(state="uploaded", word=None, cancel=False)
    if command == "abandoned" and is_token:
        if row.word:
            return end_by_word(row)
        return Row("abandoned" if row.cancel else "sealed", row.attempt, False, False, None)
    if command == "hold" and attempt == row.attempt and row.state in ("claimed", "staged"):
        return end_by_word(row) if row.word else row._replace(state="hold")
    return None


# --- A leader: what it does at a step, and where an answer leads -------------------------------


def begins(kind, leader, row):
    """Where the rows lead (step 0)."""
    if row.state in RESTS:
        return along("start", "ended")
    if row.state != "staged":
        return along("start", "probe", "rebuild", "claim")
    if row.cancel:
        return along("start", "rename")
    if row.pushed:
        return along("start", "look_pushed") if kind == "direct" else along("start", "sync", "check_staged")
    return along("start", "look_final")


ASKS = {"put": "put", "look_final": "F", "look_staged": "T", "rename": "push", "write": "write", "check_staged": "T",
        "look_pushed": "F", "finish": "remove", "check_dead": "D", "check_witness": "W"}


def after_log(kind, step):
    if step == "claim":
        return along("claim", "look_final") if kind == "direct" else along("claim", "witness", "put")
    if step == "record":
        return along("record", "look_final")
    if step == "pushing":
        return along("pushing", "write" if kind == "direct" else "rename")
    return "start"


def answered(kind, leader, answer, mistake):
    """The next step and whether the doubt is settled by now. answer: True, False, "half" or None (lost)."""
    step, row = leader.step, leader.view
    if step == "rename":
        if mistake == "answer believed" and answer is not None:
            return along("rename", "sync", "check_staged", "check_dead", "check_witness", "uploaded"), leader
        return along("rename", "sync", "check_staged"), leader
    if step == "write":
        return along("write", "uploaded" if answer else "look_pushed"), leader
    if answer is None:
        return ("start" if step == "put" else step), leader
    if step == "put":
        return along("put", "record"), leader
    if step == "look_final":
        if kind == "direct":
            return along("look_final", "hold" if answer else "pushing"), leader
        return along("look_final", "look_staged"), leader._replace(saw_final=bool(answer))
    if step == "look_staged":
        if not answer:
            return (along("look_staged", "abandoned") if kind == "hold" else
                    along("look_staged", "sync", "check_staged")), leader
        if leader.saw_final:
            return along("look_staged", "hold"), leader
        return along("look_staged", "pushing" if kind == "hold" else "rename"), leader
    if step == "check_staged":
        if not answer:
            return along("check_staged", "check_dead"), leader
        is_pushed_once = kind == "hold" and not row.cancel
        return (along("check_staged", "look_pushed") if is_pushed_once else "start"), leader
    if step == "look_pushed":
        if answer is True:
            return along("look_pushed", "uploaded" if kind == "direct" else "finish"), leader
        if not leader.settled:
            leader = leader._replace(settled=True)
            return (step if kind == "direct" else along("look_pushed", "sync", "check_staged")), leader
        if mistake == "pushed again" and kind == "hold":
            return along("look_pushed", "rename"), leader._replace(may_push=True)
        return along("look_pushed", "hold"), leader
    if step == "finish":
        return along("finish", "sync", "check_staged"), leader
    if step == "check_dead":
        return along("check_dead", "abandoned" if answer else "check_witness"), leader
    return along("check_witness", "uploaded" if answer else "hold"), leader


# --- The server -----------------------------------------------------------------------------------


def carried_out(kind, w, r):
    """The world after one step of a request, its answer, and the phase that is left (0: none)."""
    names, t = w.names, f"T{r.attempt}"
    if r.op in "TDW":
        return w, f"{r.op}{r.attempt}" in names, 0
    if r.op == "F":
        return w, "F" in names or ("half" if w.half else False), 0
    if r.op == "put":
        return w._replace(names=names | {t, f"W{r.attempt}"}), True, 0
    if r.op == "remove":
        return w._replace(names=names - {t}), True, 0
    if r.op == "write":
        if r.phase == 0:
            return (w, False, 0) if "F" in names or w.half else (w._replace(half=True), None, 1)
        return (w._replace(names=names | {"F"}, half=False), True, 0) if w.half else (w, False, 0)
    to = "F" if r.op == "push" else f"D{r.attempt}"
    if r.phase == 1:
        return w._replace(names=names - {t}), True, 0
    if t not in names or to in names:
        return w, False, 0
    if kind == "full":
        return w._replace(names=names - {t} | {to}), True, 0
    return w._replace(names=names | {to}), None, 1


def server_moves(kind, w):
    for i, r in enumerate(w.net):
        is_rename = r.op in ("push", "dead")
        if is_rename and any(o.phase == 1 and o is not r and o.attempt == r.attempt for o in w.net):
            continue
        rest = w.net[:i] + w.net[i + 1:]
        after, answer, phase = carried_out(kind, w, r)
        if phase:
            yield f"the server begins {r.op}", after._replace(net=rest + (r._replace(phase=phase),))
            if w.torn and w.words:
                yield f"the server dies within {r.op}", heard(
                    kind, after._replace(net=rest, torn=w.torn - 1), r.sender, None)
        else:
            yield f"the server does {r.op}{r.attempt}: {answer}", heard(kind, after._replace(net=rest), r.sender, answer)


MISTAKE = None


def heard(kind, w, sender, answer):
    if sender is None:
        return w
    leader = w.leaders[sender]
    step, leader = answered(kind, leader, answer, MISTAKE)
    return put_leader(w, sender, leader._replace(step=step, waits=False))


def put_leader(w, i, leader):
    return w._replace(leaders=w.leaders[:i] + (leader,) + w.leaders[i + 1:])


# --- Everybody ---------------------------------------------------------------------------------------


def log_moves(kind, w, i, leader):
    if i + 1 != w.term:
        return  # Its proposals go nowhere.
    step = leader.step
    if step == "pushing" and MISTAKE == "pushing forgotten":
        yield "it pushes without a word", put_leader(w, i, leader._replace(step=after_log(kind, step), may_push=True))
        return
    if step == "hold" and any(r.op == "write" for r in w.net):
        return  # Nothing waits at a server for longer than settle.
    row = applied(kind, w.row, leader.attempt, step)
    if row is None:
        yield f"{step} is refused", put_leader(w, i, leader._replace(step="start"))
        return
    after = w._replace(row=row)
    if step == "hold" and kind != "full":  # And no right to push lives longer.
        after = after._replace(leaders=tuple(
            other and other._replace(may_push=False) for other in after.leaders))
    leader = leader._replace(step=after_log(kind, step), view=row, may_push=step == "pushing",
                             attempt=row.attempt if step == "claim" else leader.attempt)
    yield f"the log has {step}", put_leader(after, i, leader)


def leader_moves(kind, w):
    for i, leader in enumerate(w.leaders):
        if leader is None:
            continue
        who = f"leader {i + 1}"
        if leader.waits:
            if w.lost:
                net = tuple(r._replace(sender=None) if r.sender == i else r for r in w.net)
                yield f"{who} gives up waiting", heard(kind, w._replace(lost=w.lost - 1, net=net), i, None)
            continue
        is_current = i + 1 == w.term
        if is_current and leader.step != "start" and leader.view != w.row and not leader.may_push:
            yield f"{who} looks again", put_leader(w, i, leader._replace(step="start"))
        if leader.step == "ended":
            continue
        if leader.step == "start":
            row = w.row if is_current else leader.view
            yield f"{who} looks", put_leader(w, i, leader._replace(
                step=begins(kind, leader, row), view=row, attempt=row.attempt, settled=False, may_push=False))
        elif leader.step in ASKS:
            op = ASKS[leader.step]
            is_push = op == "write" or (op == "push" and kind != "full" and not leader.view.cancel)
            if is_push and not leader.may_push:  # Its right has ended: nothing is sent.
                yield f"{who} is too late", heard(kind, w, i, None)
                continue
            op = "dead" if op == "push" and leader.view.cancel else op
            yield f"{who} asks for {op}", put_leader(
                w._replace(net=w.net + (Request(i, op, leader.attempt, 0),)), i,
                leader._replace(waits=True, may_push=leader.may_push and not is_push))
        else:
            for what, after in log_moves(kind, w, i, leader):
                yield f"{who}: {what}", after


def take_moves(kind, w):
    """'files take', in the place of a cancel. A staged copy of class full is withdrawn before the fence stands."""
    row = w.row
    is_safe = row.state == "staged" and not row.pushed and (kind != "full" or MISTAKE == "fenced while staged")
    if row.state in ("sealed", "claimed") or is_safe:
        yield "fenced at once", w._replace(cancels=0, row=row._replace(state="fenced"))
    elif row.state == "staged" and kind == "full":
        yield "a fence is wanted", w._replace(cancels=0, row=row._replace(cancel=True, word="take"))


def people_moves(kind, w):
    row = w.row
    if w.cancels and not row.cancel:
        if row.state in ("sealed", "claimed") or (row.state == "staged" and kind != "full" and not row.pushed):
            yield "cancelled at once", w._replace(cancels=0, row=row._replace(state="abandoned"))
        elif row.state == "staged" and kind == "full":
            yield "a cancel is wanted", w._replace(cancels=0, row=row._replace(cancel=True))
        yield from take_moves(kind, w)
    if row.state == "fenced":
        yield "delivered by hand", w._replace(taken=w.taken + 1, row=row._replace(state="by_hand"))
        yield "given back", w._replace(row=row._replace(state="sealed"))
    if w.words and row.state == "hold":
        has_it = w.taken > 0 or "F" in w.names
        for word in ["uploaded"] if has_it else ["abandoned", "resend"]:
            said = row._replace(word=word)
            is_movable = kind == "full" or (kind == "hold" and row.pushed)
            said = said._replace(state="staged", cancel=True) if is_movable else end_by_word(said)
            yield f"the bank was asked: {word}", w._replace(words=w.words - 1, row=said)


def world_moves(kind, w):
    if w.term < TERMS:
        yield "the next leader", put_leader(w._replace(term=w.term + 1), w.term,
                                            Leader("start", 0, w.row, False, False, False, False))
    if "F" in w.names:
        yield "the bank takes it", w._replace(names=w.names - {"F"}, taken=w.taken + 1)
    if w.half:
        yield "the bank takes half a file", w._replace(half=False)


def moves(kind, w):
    yield from world_moves(kind, w)
    yield from server_moves(kind, w)
    yield from leader_moves(kind, w)
    yield from people_moves(kind, w)


def wrong(w):
    delivered = w.taken + ("F" in w.names)
    if delivered > 1:
        return "delivered twice"
    if w.row.state == "uploaded" and delivered == 0:
        return "recorded as uploaded, and missing"
    if w.row.state == "abandoned" and delivered == 1:
        return "recorded as abandoned, and delivered"
    return None


def explore(kind):
    """How many states there are, and None or how the first wrong one comes about."""
    row = Row("sealed", 0, False, False, None)
    first = World(1, row, (Leader("start", 0, row, False, False, False, False),) + (None,) * (TERMS - 1),
                  frozenset(), False, 0, (), 1, 1 if kind == "hold" else 0, 1, 1)
    came_from = {first: None}
    queue = collections.deque([first])
    while queue:
        w = queue.popleft()
        why = wrong(w)
        count = 0
        for what, after in moves(kind, w) if why is None else ():
            count += 1
            after = after._replace(net=tuple(sorted(after.net, key=repr)))
            if after not in came_from:
                came_from[after] = (w, what)
                queue.append(after)
        if why is None and count == 0 and w.row.state not in RESTS:
            why = f"nobody goes on, and the file is {w.row.state}"
        if why is not None:
            trace = [why]
            while came_from[w] is not None:
                w, what = came_from[w]
                trace.append(what)
            return len(came_from), trace[::-1]
    return len(came_from), None


def main():
    global MISTAKE
    failed = False
    cases = [(None, "full"), (None, "hold"), (None, "direct"), ("answer believed", "full"),
             ("pushed again", "hold"), ("pushing forgotten", "hold"), ("fenced while staged", "full")]
    for MISTAKE, kind in cases:
        count, trace = explore(kind)
        is_right = (trace is None) == (MISTAKE is None)
        failed = failed or not is_right
        print(f"{kind}{', ' + MISTAKE if MISTAKE else ''}: {count} states, {trace[-1] if trace else 'all is well'}",
              flush=True)
        if trace and (not is_right or "--trace" in sys.argv):
            print("  " + "\n  ".join(trace))
    sys.exit(1 if failed else 0)


if __name__ == "__main__":
    main()
