"""ACH files by the plainest reading of Nacha's rules. This builder shares nothing with the program's, and is compared with it."""

import datetime
import itertools

ACCOUNTS = {"checking": 20, "savings": 30, "ledger": 40, "loan": 50}


def _is_holiday(day):
    """The Federal Reserve's: a fixed one on a Sunday closes the Monday."""
    fixed = [(1, 1), (6, 19), (7, 4), (11, 11), (12, 25)]
    before = day - datetime.timedelta(1)
    nth = (day.month, day.weekday(), (day.day + 6) // 7)
    return ((day.month, day.day) in fixed or (day.weekday() == 0 and (before.month, before.day) in fixed)
            or nth in [(1, 0, 3), (2, 0, 3), (9, 0, 1), (10, 0, 2), (11, 3, 4)]
            or (day.month == 5 and day.weekday() == 0 and day.day > 24))


def is_banking_day(day):
    return day.weekday() < 5 and not _is_holiday(day)


def _banking_day_behind(day, count=1):
    days = (day + datetime.timedelta(n) for n in itertools.count(1))
    return next(itertools.islice(filter(is_banking_day, days), count - 1, None))


def effective(t, today):
    """Of a file that is made on a banking day before the same-day deadline. None: the payment goes another day."""
    asked = datetime.date.fromisoformat(t.get("effective_date", "2000-01-01"))
    is_same_day = t.get("same_day") and t["amount"] <= 100_000_000
    if asked <= today:
        return today if is_same_day else _banking_day_behind(today)
    asked = asked if is_banking_day(asked) else _banking_day_behind(asked)
    is_due = asked <= _banking_day_behind(today, 2 if t["side"] == "credit" else 1)
    return asked if is_due and not is_same_day else None


def _entry(t, trace):
    what = 3 if t.get("prenote") else 2 if t["amount"] else 4
    addenda = t.get("addenda", [])
    name = t.get("name", "").upper()
    who = f"{t.get('check_serial') or t.get('individual_id', ''):15}{name:22}"
    if t["sec"] == "CTX":
        who = f"{t.get('individual_id', ''):15}{len(addenda):04}{name:16}  "
    if t["sec"] == "POP":
        who = f"{t['check_serial']:9}{t['terminal_city']:4}{t['terminal_state']}{name:22}"
    code = ACCOUNTS[t["account_type"]] + what + (5 if t["side"] == "debit" else 0)
    return [f"6{code}{t['rdfi']}{t['account'].replace(' ', ''):17}{t['amount']:010}{who}"
            f"{t.get('payment_type') or t.get('discretionary', ''):2}{int(bool(addenda))}{trace}",
            *(f"705{text:80}{i:04}{trace[8:]}" for i, text in enumerate(addenda, 1))]


def _sums(transfers):
    """Entry hash, debits and credits, as both control records have them."""
    cents = [sum(t["amount"] for t in transfers if t["side"] == side) for side in ("debit", "credit")]
    return f"{sum(int(t['rdfi'][:8]) for t in transfers) % 10**10:010}{cents[0]:012}{cents[1]:012}"


def build(transfers, bank, companies, at, modifier, first_trace):
    """bank: routing_number, destination_name, origin_name. companies: {originator: (name, identification)}. Batches stand
    in the order that shard/ach/build/order.h promises; the rules leave it open."""
    secs = ["PPD", "CCD", "CTX", "WEB", "TEL", "ARC", "BOC", "POP", "RCK"]
    aba, today = bank["routing_number"], at.date()
    due = [t for t in transfers if effective(t, today)]

    def batch_of(t):
        return (*companies[t["originator"]], secs.index(t["sec"]), t["entry_description"].upper().rstrip(),
                t["side"], effective(t, today))

    lines = [f"101 {aba} {aba}{at:%y%m%d%H%M}{modifier}094101{bank['destination_name']:23}{bank['origin_name']:23}{'':8}"]
    traces = itertools.count(first_trace)
    number = records = 0
    for number, (key, members) in enumerate(itertools.groupby(sorted(due, key=batch_of), batch_of), 1):
        name, company, sec, description, side, day = key
        members = list(members)
        service = 220 if side == "credit" else 225
        body = [line for t in members for line in _entry(t, f"{aba[:8]}{next(traces):07}")]
        lines += [f"5{service}{name:16}{'':20}{company:10}{secs[sec]}{description:10}{'':6}{day:%y%m%d}   1{aba[:8]}{number:07}",
                  *body, f"8{service}{len(body):06}{_sums(members)}{company:10}{'':25}{aba[:8]}{number:07}"]
        records += len(body)
    lines.append(f"9{number:06}{(len(lines) + 10) // 10:06}{records:08}{_sums(due)}{'':39}")
    return "".join(line + "\n" for line in lines + ["9" * 94] * (-len(lines) % 10))
