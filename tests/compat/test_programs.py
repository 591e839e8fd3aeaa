"""C programs written against a release build and behave the same with today's headers and libraries."""

import functools
import os
import subprocess
import tempfile

from freeze import exported
from releases import RELEASES, compile_program, release, run, with_libraries

from harness import A, Cluster, check, main, same, settings
from installed import install

_work = tempfile.TemporaryDirectory(prefix="shardgate-")


@functools.cache
def today():
    return install(os.path.join(_work.name, "today"))


def output(program, libraries, c, name):
    """Run a release's program twice, so that the second run's payments are duplicates."""
    command = [program, ",".join(node.client for node in c.nodes), A, name]
    return b"".join(run(*command, env=with_libraries(libraries)) for _ in range(2)).decode().replace(name, "ID")


def test_symbols_and_sonames_stay():
    for old in RELEASES:
        with open(os.path.join(old.frozen, "symbols.txt"), encoding="ascii") as f:
            recorded = set(f.read().splitlines())
        check(recorded, f"{old.version} has no recorded symbols")
        same(sorted(recorded - exported(today())), [], f"what {old.version} exported and is missing")


def test_programs_behave_the_same():
    with Cluster() as c:
        c.start()
        c.apply(settings(A))
        for old in RELEASES:
            source = os.path.join(old.frozen, "program.c")
            as_released = compile_program(source, old.prefix(), os.path.join(c.dir, "as-released"))
            recompiled = compile_program(source, today(), os.path.join(c.dir, "recompiled"))
            wanted = output(as_released, old.prefix(), c, f"A{old.level}")
            check("ID-2: outcome 1" in wanted and "ID-2: outcome 2" in wanted and "ID-3: outcome 3" in wanted, wanted)
            same(output(as_released, today(), c, f"B{old.level}"), wanted, f"{old.version}'s binary, today's library")
            same(output(recompiled, today(), c, f"C{old.level}"), wanted, f"{old.version}'s source, today's header")


def test_cmake_projects_build():
    """Each release's own example of find_package(), asking for that version."""
    for old in RELEASES:
        place = os.path.join(_work.name, old.version)
        old.extract(place, "tests/install")
        source, tree = os.path.join(place, "tests", "install"), os.path.join(place, "build")
        run("sed", "-i", f"s/find_package(shardgate /&{old.version} /", os.path.join(source, "CMakeLists.txt"))
        run("cmake", "-G", "Ninja", "-S", source, "-B", tree, f"-DCMAKE_PREFIX_PATH={today()}")
        run("ninja", "-C", tree)
        run(os.path.join(tree, "consumer"))


def test_an_embedded_node_runs_with_todays_library():
    old = release("0.2.0")
    place = os.path.join(_work.name, "embedded")
    old.extract(place, "tests/install/host.c")
    host = compile_program(os.path.join(place, "tests", "install", "host.c"), old.prefix(), os.path.join(place, "host"),
                           package="shardgate-node")
    done = subprocess.run([host, place], env=with_libraries(today()), capture_output=True, text=True, timeout=60)
    same((done.returncode, done.stderr), (0, ""), "status and errors")


if __name__ == "__main__":
    main()
