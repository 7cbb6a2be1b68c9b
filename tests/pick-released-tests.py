#!/usr/bin/env python3
"""pick-released-tests.py LIST TREE [NEWER-TREE…]: prints the libraries.bats of the release in TREE, with fewer tests.

The tree's folder has the release's name. Left out are the tests that LIST excuses, and those that a newer tree has word
for word, since it runs them on the same jars. A test's words are its body, and the scenario, program, example or page
that the body names.
"""

import re
import sys
from collections.abc import Iterator
from pathlib import Path

BATS = "tests/scripts/libraries.bats"
PROGRAMS = "tests/scripts/libraries"
TEST = re.compile(r'^(?P<tags># bats .*\n)?@test "(?P<name>.*?)" (?P<body>\{.*\}\n|\{\n(?s:.*?)^\}\n)', re.M)
DEFINITION = re.compile(r"^(?=def |class |    def test_|test\(|@test |[A-Z_]+ = |\w+\(\) \{)", re.M)
REMARK = re.compile(r"^(\s*(#|//).*|(import|from) .*|\s*)\n", re.M)
PAGES = {
    "manual.": "docs/developers/libraries.md",
    "tutorial.": "docs/developers/README.md",
    "README.md": "README.md",
}
# All scenarios share the drivers. One cheap scenario stands for them, so that a changed driver does not select all.
DRIVERS_SCENARIO = "acknowledges_with_pop"
DRIVERS = (f"{PROGRAMS}/driver.*", "client/src/test/java/dev/queencell/client/ScenarioDriver.java")


def definitions(tree: Path, *patterns: str) -> Iterator[str]:
    """The functions and tests of these files, without comments and imports."""
    for pattern in patterns:
        for file in tree.glob(pattern):
            if file.is_file() and file.suffix not in (".md", ".pyc"):
                yield from DEFINITION.split(REMARK.sub("", file.read_text(errors="replace")))


def words(tree: Path, test: re.Match[str]) -> Iterator[str]:
    body = test["body"]
    yield (test["tags"] or "") + body
    for definition in definitions(tree, BATS, "tests/scripts/examples.bash", f"{PROGRAMS}/scenarios.py"):
        function = re.match(r"(?:def )?(\w+)\(", definition)
        if function and re.search(rf"\b{function[1]}\b", body):
            yield definition
    for program in re.findall(r"([\w-]+)\.(?:py|[mc]js)\b", body):
        yield from definitions(tree, f"{PROGRAMS}/{program}.*")
    for example in re.findall(r"(\w+)_example\b", body):
        yield from definitions(tree, f"examples/{example.replace('_', '-')}/**/*")
    for mention, page in PAGES.items():
        if mention in body:
            yield "".join(re.findall(r"^```(?:python|ts|js)\n.*?^```", (tree / page).read_text(), re.M | re.S))
    if DRIVERS_SCENARIO in body:
        yield from definitions(tree, *DRIVERS)


def tests(tree: Path) -> list[re.Match[str]]:
    return list(TEST.finditer((tree / BATS).read_text()))


def excused(listing: Path, release: str) -> set[str]:
    entries = re.search(rf"^{re.escape(release)} \w+\n((?:  .*\n)*)", listing.read_text(), re.M)
    return set(re.findall(r"^  (.*) \| ", entries[1], re.M)) if entries else set()


def main(listing: Path, tree: Path, *newer_trees: Path) -> None:
    may_fail = excused(listing, tree.name)
    if unknown := may_fail - {test["name"] for test in tests(tree)}:
        sys.exit(f"{listing} names tests that {tree.name} does not have: {', '.join(sorted(unknown))}")
    known = {each for newer in newer_trees for test in tests(newer) for each in words(newer, test)}

    def picked(test: re.Match[str]) -> str:
        if test["name"] in may_fail or known.issuperset(words(tree, test)):
            return ""
        return test[0].replace('@test "', f'@test "{tree.name}: ', 1)

    print(TEST.sub(picked, (tree / BATS).read_text()), end="")


main(*map(Path, sys.argv[1:]))
