"""An SFTP server on asyncssh. Each user has a directory of its own, and its name lists the habits to imitate.

    habits_sftp.py PORT HOST_KEY PASSWORD ROOT

plain       No habit: asyncssh as it is.
object      An object store. It refuses FSTAT, SETSTAT and fsync, and discards an upload after any refused request.
late        FSTAT is refused, and nothing else.
copy        A rename copies the file and deletes the original.
noexcl      An exclusive create overwrites.
moves       A refused exclusive create loses the existing file.
take        A file in /in is moved to /taken when it is closed.
blind       Everything in /in is hidden.
status4     A missing name gets the general failure status.
noread      Files cannot be read.
nomkdir     Directories cannot be created.
raced       Someone else creates each directory first.
noremove    Files cannot be removed.

It prints each file that it creates in /in or removes from there.
"""

import asyncio
import itertools
import os
import shutil
import sys

import asyncssh

PORT, HOST_KEY, PASSWORD, ROOT = sys.argv[1:]
serial = itertools.count()


class Login(asyncssh.SSHServer):
    def password_auth_supported(self):
        return True

    def validate_password(self, username, password):
        return password == PASSWORD


class Files(asyncssh.SFTPServer):
    def __init__(self, channel):
        self.user = channel.get_extra_info("username")
        self.habits = self.user.split("-")
        self.writing = {}
        self.is_spoiled = False
        super().__init__(channel, chroot=os.path.join(ROOT, self.user))

    def note(self, what, path):
        if path.startswith(b"/in/"):
            print(self.user, what, path.decode(), flush=True)

    def refuse_if(self, habit, error=asyncssh.SFTPPermissionDenied):
        if habit in self.habits:
            self.is_spoiled = habit == "object" and bool(self.writing)
            raise error("Refused")

    def open(self, path, pflags, attrs):
        if not pflags & asyncssh.FXF_WRITE:
            self.refuse_if("object" if os.path.isdir(self.map_path(path)) else "noread")
            return super().open(path, pflags, attrs)
        if "noexcl" in self.habits:
            pflags &= ~asyncssh.FXF_EXCL
        if "moves" in self.habits and os.path.exists(self.map_path(path)):
            os.unlink(self.map_path(path))
            raise asyncssh.SFTPFailure("Exists")
        file = super().open(path, pflags, attrs)
        self.writing[file] = path
        self.note("created", path)
        return file

    def close(self, file):
        path = self.writing.pop(file, None)
        super().close(file)
        if path and self.is_spoiled:
            self.is_spoiled = False
            os.unlink(self.map_path(path))
            raise asyncssh.SFTPFailure("Discarded")
        if path and "take" in self.habits and path.startswith(b"/in/"):
            os.rename(self.map_path(path), self.map_path(b"/taken/%d~%s" % (next(serial), os.path.basename(path))))

    def fstat(self, file):
        self.refuse_if("object", asyncssh.SFTPNoSuchFile)
        self.refuse_if("late", asyncssh.SFTPNoSuchFile)
        return super().fstat(file)

    def fsetstat(self, file, attrs):
        if "object" in self.habits:
            raise asyncssh.SFTPOpUnsupported("Refused")
        return super().fsetstat(file, attrs)

    def fsync(self, file):
        if "object" in self.habits:
            raise asyncssh.SFTPOpUnsupported("Refused")
        return super().fsync(file)

    def lstat(self, path):
        if path.startswith(b"/in/"):
            self.refuse_if("blind")
        if not os.path.lexists(self.map_path(path)):
            self.refuse_if("status4", asyncssh.SFTPFailure)
        return super().lstat(path)

    def mkdir(self, path, attrs):
        self.refuse_if("nomkdir")
        if "raced" in self.habits:
            os.makedirs(self.map_path(path), exist_ok=True)
        return super().mkdir(path, attrs)

    def posix_rename(self, old, new):
        if "copy" in self.habits or "object" in self.habits:
            shutil.copy(self.map_path(old), self.map_path(new))
            return os.unlink(self.map_path(old))
        return super().posix_rename(old, new)

    def remove(self, path):
        self.refuse_if("noremove")
        self.note("removed", path)
        return super().remove(path)


async def serve():
    await asyncssh.listen("127.0.0.1", int(PORT), server_factory=Login, server_host_keys=[HOST_KEY], sftp_factory=Files)
    await asyncio.Event().wait()

asyncio.run(serve())
