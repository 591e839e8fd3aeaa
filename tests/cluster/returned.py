"""What a bank sends back of a file that it was given: returns and changes, as NACHA's rules have them."""

import datetime


def _line(text):
    assert len(text) == 94, text
    return text + "\n"


def _check_digit(eight):
    return -sum(w * int(d) for w, d in zip((3, 7, 1, 3, 7, 1, 3, 7), eight)) % 10


def _answer(header, entry, number, day, code, text, cents):
    odfi, rdfi = header[79:87], entry[3:11]
    is_debit = entry[2] >= "5"
    amount = 0 if code[0] == "C" else int(entry[29:39]) if cents is None else cents
    trace = f"{rdfi}{7700000 + number:07d}"
    batch = header[:50] + ("COR" if code[0] == "C" else header[50:53]) + header[53:75]
    batch = batch[:1] + "200" + batch[4:] + f"{day.timetuple().tm_yday:03d}1{rdfi}{number:07d}"
    back = entry[:2] + ("6" if is_debit else "1") + odfi + str(_check_digit(odfi)) + entry[12:29]
    back += f"{amount:010d}" + entry[39:78] + "1" + trace
    addenda = f"79{'8' if code[0] == 'C' else '9'}{code}{entry[79:94]}{'':6}{rdfi}{text:44.44}{trace}"
    debit, credit = (amount, 0) if is_debit else (0, amount)
    control = f"8200{2:06d}{int(odfi):010d}{debit:012d}{credit:012d}{header[40:50]}{'':25}{rdfi}{number:07d}"
    return [_line(x) for x in (batch, back, addenda, control)], int(odfi), debit, credit


def returned(sent, answers, day=None):
    """sent: bytes of our file. answers: (place of the entry, code, text, cents or None) each."""
    day = day or datetime.date.today()
    lines = sent.decode("ascii").split("\n")
    entries, header = [], None
    for line in lines:
        header = line if line[:1] == "5" else header
        if line[:1] == "6":
            entries.append((header, line))
    first = lines[0]
    out = [_line(first[:3] + first[13:23] + first[3:13] + day.strftime("%y%m%d") + first[29:])]
    hashes = debits = credits = 0
    for number, (place, code, text, cents) in enumerate(answers, 1):
        batch, odfi, debit, credit = _answer(*entries[place], number, day, code, text, cents)
        out += batch
        hashes, debits, credits = hashes + odfi, debits + debit, credits + credit
    blocks = (len(out) + 1 + 9) // 10
    out.append(_line(f"9{len(answers):06d}{blocks:06d}{2 * len(answers):08d}{hashes % 10**10:010d}{debits:012d}"
                     f"{credits:012d}{'':39}"))
    return "".join(out + ["9" * 94 + "\n"] * (-len(out) % 10)).encode("ascii")


def returned_all(sent, code="R01", day=None):
    """sent: bytes of our files. Every entry comes back, in a batch for each of ours, as an operator passes them on."""
    day = day or datetime.date.today()
    out, number, places = [], 0, 0
    hashes = debits = credits = 0
    for lines in (data.decode("ascii").split("\n") for data in sent):
        out = out or [_line(lines[0][:3] + lines[0][13:23] + lines[0][3:13] + day.strftime("%y%m%d") + lines[0][29:])]
        for line in lines:
            if line[:1] == "5":
                header, number, count, sums = line, number + 1, 0, [0, 0]
                out.append("")  # Whose batch it is only its entries tell.
                at = len(out) - 1
            elif line[:1] == "6":
                odfi, rdfi, trace = header[79:87], line[3:11], f"{line[3:11]}{places % 10**7:07d}"
                back = line[1] + ("6" if line[2] >= "5" else "1") + odfi + str(_check_digit(odfi))
                out.append(f"6{back}{line[12:78]}1{trace}\n799{code}{line[79:94]}{'':6}{rdfi}{'':44}{trace}\n")
                sums[line[2] < "5"] += int(line[29:39])
                count, places = count + 1, places + 1
            elif line[:1] == "8":
                tail = f"{rdfi}{number:07d}"
                out[at] = _line(f"5200{header[4:75]}{day.timetuple().tm_yday:03d}1{tail}")
                hashed = int(odfi) * count
                out.append(_line(f"8200{2 * count:06d}{hashed % 10**10:010d}{sums[0]:012d}{sums[1]:012d}{header[40:50]}"
                                 f"{'':25}{tail}"))
                hashes, debits, credits = hashes + hashed, debits + sums[0], credits + sums[1]
    count = 2 + 2 * number + 2 * places
    out.append(_line(f"9{number:06d}{(count + 9) // 10:06d}{2 * places:08d}{hashes % 10**10:010d}{debits:012d}"
                     f"{credits:012d}{'':39}"))
    return "".join(out + ["9" * 94 + "\n"] * (-count % 10)).encode("ascii")


def dishonored(our_bank, day=None):
    """Bank 12104288 sends back what our bank had returned of its entries: too late, it says."""
    day = day or datetime.date.today()
    trace, hashed = "121042880000042", int(our_bank[:8])
    lines = [f"101 {our_bank} 121042882{day:%y%m%d}0800A094101",
             f"5225{'GAS AND LIGHT':36}1112223334PPDGAS BILL        {day:%y%m%d}{day.timetuple().tm_yday:03d}1121042880000001",
             f"626{our_bank}{'4410024':17}0000012345{'CUSTOMER 7':15}{'JANE DOE':24}1{trace}",
             f"799R68121042880000007{'':6}{our_bank[:8]}   {our_bank[:8]}000000932401{'':21}{trace}",
             f"8225000002{hashed:010d}{12345:012d}{0:012d}1112223334{'':25}121042880000001",
             f"9000001000001{2:08d}{hashed:010d}{12345:012d}{0:012d}"]
    return "".join(_line(line.ljust(94)) for line in lines + ["9" * 94] * 4).encode("ascii")
