"""Runs the command line on a terminal."""

import fcntl
import os
import pty
import struct
import subprocess
import termios

from harness import program, same


def on_terminal(c, *args, columns=120):
    """Return the lines that the command prints on a terminal of this width."""
    ours, theirs = pty.openpty()
    fcntl.ioctl(theirs, termios.TIOCSWINSZ, struct.pack("HHHH", 24, columns, 0, 0))
    command = [program("shardgate"), "--connect", c.nodes[0].client, *map(str, args)]
    with subprocess.Popen(command, cwd=c.dir, stdout=theirs) as process, open(ours, "rb", buffering=0) as terminal:
        os.close(theirs)
        text = b""
        try:
            while piece := terminal.read(4096):
                text += piece
        except OSError:  # Linux reports the other end's close as EIO.
            pass
    same(process.returncode, 0, f"status of {command}")
    return text.decode().splitlines()
