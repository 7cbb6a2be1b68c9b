"""Saves the files of the page that PATTERNS_PAGE names. A block of code whose first line names a file is that file."""

import os
import re
from pathlib import Path

PAGE = Path(os.environ["PATTERNS_PAGE"]).read_text()
FILE = re.compile(r"^```(\w+)\n(?:#|//) ([\w.-]+)\n(.*?)^```", re.M | re.S)


def section(heading):
    return re.search(rf"^###? {re.escape(heading)}\n(.*?)(?=^###? |\Z)", PAGE, re.M | re.S)[1]


def first_block(heading, language):
    return re.search(rf"^```{language}\n(.*?)^```", section(heading), re.M | re.S)[1]


def save(*headings):
    """Saves the files under these headings into the current folder. A `diff` changes a file that is already saved."""
    for heading in headings:
        for language, name, code in FILE.findall(section(heading)):
            if language == "diff":
                for hunk in code.split("\n\n"):
                    change(name, side_of(hunk, " -"), side_of(hunk, " +"))
            else:
                Path(name).write_text(code)


def side_of(hunk, marks):
    return "".join(f"{line[1:]}\n" for line in hunk.splitlines() if line[0] in marks)


def change(name, old, new):
    code = Path(name).read_text()
    assert code.count(old) == 1, f"{name} does not have this once: {old}"
    Path(name).write_text(code.replace(old, new))
