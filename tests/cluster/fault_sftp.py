#!/usr/bin/env python3
"""An SFTP server that does wrong what a bank's may do wrong: sshd starts one a connection.

    Subsystem sftp /usr/bin/python3 fault_sftp.py DIR

DIR/faults.json is read with every request, so that a test may change its mind:

    {"extensions": ["posix-rename@openssh.com", ...],      what it offers; all when absent
     "faults": [{"on": "posix-rename", "do": "deny-done", "times": 1, "name": ".part"}, ...]}

A fault strikes requests of its kind about a name that has its text in it, `times` times over all
connections (always when absent; DIR/hits counts them). What it does:

    copy        a rename copies, waits `seconds`, and deletes
    late        waits `seconds`, then does it and answers
    never       does it, and says nothing any more
    cut         does it, and ends the connection instead of answering
    orphan      ends the connection, and does it `seconds` later: the client may be long gone
    deny        does nothing and says that it failed
    deny-done   does it and says that it failed
    claim       does nothing and says that all is well
    extract     removes the file, as a read-once mailbox does, then goes on
    purge       removes everything beside the named file, itself included, then goes on
"""

import errno
import fcntl
import json
import os
import shutil
import stat
import struct
import sys
import time

INIT, VERSION, OPEN, CLOSE, READ, WRITE, LSTAT, FSTAT, SETSTAT, FSETSTAT = range(1, 11)
OPENDIR, READDIR, REMOVE, MKDIR, RMDIR, REALPATH, STAT, RENAME = range(11, 19)
STATUS, HANDLE, DATA, NAME, ATTRS = range(101, 106)
EXTENDED, EXTENDED_REPLY = 200, 201
OK, EOF, NO_SUCH_FILE, PERMISSION_DENIED, FAILURE, BAD_MESSAGE = range(6)
UNSUPPORTED = 8

NAMES = {OPEN: "open", CLOSE: "close", READ: "read", WRITE: "write", LSTAT: "lstat", FSTAT: "fstat", SETSTAT: "setstat",
         FSETSTAT: "fsetstat", OPENDIR: "opendir", READDIR: "readdir", REMOVE: "remove", MKDIR: "mkdir", RMDIR: "rmdir",
         REALPATH: "realpath", STAT: "stat", RENAME: "rename"}
EXTENSIONS = {"posix-rename@openssh.com": "1", "fsync@openssh.com": "1"}


class Bytes:
    """A packet's fields, from its front."""

    def __init__(self, data):
        self.data = data
        self.at = 0

    def take(self, n):
        if self.at + n > len(self.data):
            raise ValueError("a packet that ends early")
        self.at += n
        return self.data[self.at - n:self.at]

    def number(self, size=4):
        return int.from_bytes(self.take(size), "big")

    def text(self):
        return self.take(self.number())


def text(data):
    data = data.encode() if isinstance(data, str) else data
    return struct.pack(">I", len(data)) + data


def attributes(st):
    return struct.pack(">IQI", 0x01 | 0x04, st.st_size, st.st_mode)


class Server:
    """One connection."""

    def __init__(self, where):
        self.dir = where
        self.handles = {}
        self.next_handle = 0

    # --- Faults ---

    def plan(self):
        try:
            with open(os.path.join(self.dir, "faults.json"), encoding="utf-8") as f:
                return json.load(f)
        except FileNotFoundError:
            return {}

    def strikes(self, number, fault):
        """Does it strike once more? Counted over all connections."""
        with open(os.path.join(self.dir, "hits"), "a+", encoding="ascii") as f:
            fcntl.flock(f, fcntl.LOCK_EX)
            f.seek(0)
            if f.read().split("\n").count(str(number)) >= fault.get("times", 1 << 30):
                return False
            f.write(f"{number}\n")
            return True

    def fault_for(self, kind, paths):
        for number, fault in enumerate(self.plan().get("faults", [])):
            is_meant = fault["on"] == kind and any(fault.get("name", "") in path for path in paths)
            if is_meant and self.strikes(number, fault):
                return fault
        return {"do": "nothing"}

    # --- Packets ---

    def send(self, kind, body):
        data = struct.pack(">IB", len(body) + 1, kind) + body
        while data:
            data = data[os.write(1, data):]

    def status(self, request, code, words=""):
        self.send(STATUS, struct.pack(">II", request, code) + text(words) + text(""))

    def receive(self):
        head = self.read_all(4)
        return Bytes(self.read_all(int.from_bytes(head, "big"))) if head else None

    @staticmethod
    def read_all(n):
        data = b""
        while len(data) < n:
            part = os.read(0, n - len(data))
            if not part:
                return b""
            data += part
        return data

    # --- Requests: each returns what to answer, as (kind, body behind the request's number) ---

    def new_handle(self, thing):
        self.next_handle += 1
        name = str(self.next_handle).encode()
        self.handles[name] = thing
        return HANDLE, text(name)

    def do_open(self, path, flags):
        mode = {0x01: os.O_RDONLY, 0x02: os.O_WRONLY, 0x03: os.O_RDWR}[flags & 0x03]
        mode |= (os.O_CREAT if flags & 0x08 else 0) | (os.O_TRUNC if flags & 0x10 else 0) | (os.O_EXCL if flags & 0x20 else 0)
        return self.new_handle((os.open(path, mode, 0o640), path))

    def do_readdir(self, names):
        if not names:
            return STATUS, struct.pack(">I", EOF) + text("end") + text("")
        part, names[:] = names[:50], names[50:]
        return NAME, struct.pack(">I", len(part)) + b"".join(text(n) + text(n) + attributes(st) for n, st in part)

    def do_rename(self, old, new, fault):
        if fault["do"] == "copy":
            shutil.copyfile(old, new)
            time.sleep(fault.get("seconds", 0))
            os.unlink(old)
        else:
            os.rename(old, new)

    def carry_out(self, kind, body, fault):
        """All paths were looked at before: body is at its front again."""
        done = (STATUS, struct.pack(">I", OK) + text("") + text(""))
        if kind == "open":
            path = body.text()
            return self.do_open(path, body.number())
        if kind in ("lstat", "stat"):
            path = body.text()
            return ATTRS, attributes(os.lstat(path) if kind == "lstat" else os.stat(path))
        if kind == "realpath":
            path = os.path.realpath(body.text())
            return NAME, struct.pack(">I", 1) + text(path) + text(path) + struct.pack(">I", 0)
        if kind == "opendir":
            path = body.text()
            return self.new_handle([(n, os.lstat(os.path.join(path, n))) for n in os.listdir(path)])
        if kind in ("remove", "mkdir", "rmdir"):
            {"remove": os.unlink, "mkdir": os.mkdir, "rmdir": os.rmdir}[kind](body.text())
            return done
        if kind in ("rename", "posix-rename"):
            old = body.text()
            new = body.text()
            if kind == "rename" and os.path.lexists(new):
                raise FileExistsError(errno.EEXIST, "the name is there")
            self.do_rename(old, new, fault)
            return done
        return self.carry_out_on_handle(kind, body, done)

    def carry_out_on_handle(self, kind, body, done):
        name = body.text()
        thing = self.handles[name]
        if kind == "readdir":
            return self.do_readdir(thing)
        if kind == "close":
            del self.handles[name]
            if isinstance(thing, tuple):
                os.close(thing[0])
        elif kind == "write":
            offset = body.number(8)
            os.pwrite(thing[0], body.text(), offset)
        elif kind == "read":
            offset = body.number(8)
            data = os.pread(thing[0], body.number(), offset)
            return (DATA, text(data)) if data else (STATUS, struct.pack(">I", EOF) + text("end") + text(""))
        elif kind == "fstat":
            return ATTRS, attributes(os.fstat(thing[0]))
        elif kind == "fsync":
            os.fsync(thing[0])
        elif kind == "fsetstat" and body.number() == 0x04:
            os.fchmod(thing[0], stat.S_IMODE(body.number()))
        return done

    def answer(self, request, kind, body, fault):
        """Does it, and tells what came of it as a server would."""
        try:
            return self.carry_out(kind, body, fault)
        except FileNotFoundError as e:
            return STATUS, struct.pack(">I", NO_SUCH_FILE) + text(e.strerror) + text("")
        except PermissionError as e:
            return STATUS, struct.pack(">I", PERMISSION_DENIED) + text(e.strerror) + text("")
        except (OSError, KeyError) as e:
            return STATUS, struct.pack(">I", FAILURE) + text(str(e)) + text("")

    def orphan(self, request, kind, body, fault):
        """A child that outlives the connection, with its own session and nobody to answer."""
        if os.fork() == 0:
            os.setsid()
            null = os.open(os.devnull, os.O_RDWR)
            for fd in (0, 1, 2):
                os.dup2(null, fd)
            time.sleep(fault.get("seconds", 0))
            self.answer(request, kind, body, fault)
        os._exit(0)

    def paths_of(self, kind, body):
        """Of the files that it is about."""
        at = body.at
        first = body.text()
        paths = [first]
        if first in self.handles:
            thing = self.handles[first]
            paths = [os.fsencode(thing[1])] if isinstance(thing, tuple) else []
        elif kind in ("rename", "posix-rename"):
            paths.append(body.text())
        body.at = at
        return [os.fsdecode(path) for path in paths]

    def serve(self, request, kind, body):
        paths = self.paths_of(kind, body)
        fault = self.fault_for(kind, paths)
        do = fault["do"]
        if do == "orphan":
            self.orphan(request, kind, body, fault)
        if do == "extract":
            os.unlink(paths[0])
        if do == "purge":
            where = os.path.dirname(paths[0])
            for name in os.listdir(where):
                os.unlink(os.path.join(where, name))
        if do == "late":
            time.sleep(fault["seconds"])
        if do in ("deny", "claim"):
            self.status(request, FAILURE if do == "deny" else OK, "a fault")
            return
        answer, rest = self.answer(request, kind, body, fault)
        if do == "never":
            while os.read(0, 65536):
                pass
            os._exit(0)
        if do == "cut":
            os._exit(0)
        if do == "deny-done":
            self.status(request, FAILURE, "a fault")
            return
        self.send(answer, struct.pack(">I", request) + rest)

    def run(self):
        hello = self.receive()
        if hello is None or hello.number(1) != INIT:
            return
        offered = self.plan().get("extensions", list(EXTENSIONS))
        self.send(VERSION, struct.pack(">I", 3) + b"".join(text(name) + text(EXTENSIONS[name]) for name in offered))
        while (packet := self.receive()) is not None:
            number = packet.number(1)
            request = packet.number()
            kind = NAMES.get(number)
            if number == EXTENDED:
                name = packet.text().decode()
                kind = name.partition("@")[0] if name in offered else None
            if kind is None:
                self.status(request, UNSUPPORTED, "this server does not know that")
            else:
                self.serve(request, kind, packet)


if __name__ == "__main__":
    Server(sys.argv[1]).run()
