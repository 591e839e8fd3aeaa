"""Find the examples in the user pages of docs/, and run their commands on a test cluster."""

import glob
import os
import re
import subprocess
import textwrap

from harness import BIN, ROOT, check

DEVELOPER_PAGES = ("testing", "performance")
FENCED = re.compile(r"^( *)```(\w*)\n(.*?)^\1```$", re.M | re.S)


def pages():
    """Return the text of each user page by its path in docs/, without the extension."""
    docs, texts = os.path.join(ROOT, "docs"), {}
    for folder in ("", "examples", "runbooks"):
        for path in sorted(glob.glob(os.path.join(docs, folder, "*.md"))):
            with open(path, encoding="utf-8") as f:
                texts[os.path.relpath(path, docs).removesuffix(".md")] = f.read()
    return {name: text for name, text in texts.items() if name not in DEVELOPER_PAGES}


def blocks(language):
    """Return the fenced blocks that are marked with this language."""
    return [textwrap.dedent(text) for page in pages().values() for _, marked, text in FENCED.findall(page) if marked == language]


def commands():
    """Return each distinct command that follows a "$", with the output that the pages show for it."""
    found = {}
    for block in blocks(""):
        for part in re.split(r"^\$ ", block.replace("\\\n", ""), flags=re.M)[1:]:
            command, _, output = part.partition("\n")
            found[command] = found.get(command, "") + output + "\n"
    return found


def shape(text):
    """Return table headers, field names, JSON keys, and sentences with # for each word that has a digit."""
    found, is_table = [], False
    for line in text.splitlines():
        if re.fullmatch(r"[A-Z][A-Z0-9_/% ]+", line) and "  " in line:
            found.append(" ".join(line.split()))
            is_table = True
        elif not line:
            is_table = False
        elif line.startswith("{"):
            found += re.findall(r'"\w+":', line)
        elif not is_table and (key := re.match(r"([a-z][\w.]*)  +\S", line)):
            found.append(key[1])
        elif not is_table and line != "...":
            found.append(" ".join("#" if re.search(r"\d", word) else word.removesuffix("s") for word in line.split()))
    return found


class Reader:
    """Types the commands of the manual. here maps the manual's addresses, paths and IDs to those of the cluster c."""

    def __init__(self):
        self.left, self.wrong = commands(), []
        self.c, self.here, self.file = None, {}, 1

    def use(self, c):
        self.c, self.file = c, 1
        self.here = {f"10.1.0.{i}:7411": node.client.removeprefix("tcp://") for i, node in enumerate(c.nodes, 1)}

    def translate(self, text):
        text = re.sub("|".join(map(re.escape, sorted(self.here, key=len, reverse=True))), lambda found: str(self.here[found[0]]), text)
        addresses = set(re.findall(r"\d+\.\d+\.\d+\.\d+", text)) - {"127.0.0.1"}
        check(not addresses, f"this would leave the machine: {text}")
        return re.sub(r"(shardgate files \w+) \d\b", rf"\1 {self.file}", text)

    def types(self, words, status=0):
        """Run every remaining command that matches the pattern words."""
        matching = [command for command in self.left if re.search(rf"(shardgate |^){words}", command)]
        if not matching:
            self.wrong.append(f"the manual has no more commands like '{words}'")
        for command in matching:
            self.run(command, self.left.pop(command), status)

    def run(self, command, shown, status):
        env = dict(os.environ, PATH=f"{BIN}:{os.environ['PATH']}", SHARDGATE_CONNECT=",".join(n.client for n in self.c.running()))
        if self.c.tls:
            env |= {"SHARDGATE_CONFIG": "pki/users/admin/config.yaml", "SHARDGATE_CLUSTER": self.c.name}
        done = subprocess.run(self.translate(command), shell=True, cwd=self.c.dir, env=env, stdin=subprocess.DEVNULL,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=90, check=False)
        answered = shape(done.stdout)
        missing = [line for line in shape(shown) if line not in answered]
        if missing or done.returncode != status:
            self.wrong.append(f"$ {command}\n{done.stdout[:1500]}has status {done.returncode}, wanted {status}, and lacks {missing}")

    def write(self, name, text):
        with open(os.path.join(self.c.dir, name), "w", encoding="utf-8") as f:
            f.write(text)

    def read(self, name):
        with open(os.path.join(self.c.dir, name), encoding="utf-8") as f:
            return f.read()
