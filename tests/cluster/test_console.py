"""The web console of a real node shows a shard's cutoffs in the shard's time zone."""

import re

from bank import Bank
from harness import A, Cluster, check, main, settings, until
from test_http import get


def test_cutoffs_are_in_the_shards_zone():
    with Cluster(http=True) as c:
        Bank(c, A)
        c.start()
        c.apply(settings(A, windows={A: [("ND", "16:15")]}).replace("zone: UTC", "zone: America/Chicago"))
        node = c.leader(A)
        until("the cutoff is known", lambda: get(node, "/v1/shards").json()["shards"][0]["next_close"])
        for path in ("/ui/", "/ui/shards", f"/ui/shards/{A}"):
            page = get(node, path).text
            check(re.search(r"4:15 PM CT</time>, (in \d+ \w+|now)", page), f"{path}: {page}")


if __name__ == "__main__":
    main()
