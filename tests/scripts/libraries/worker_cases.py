"""`worker_cases.py FILE` runs the cases that all libraries share; docs/contributors/worker.md has their format."""

import json
import re
import sys
from pathlib import Path

from queencell._rules import Load, Popped, Rules


def expect(step, field, actual):
    assert step.get(field, actual) == actual, f"{step}: got {actual}"


def pop_step(rules, handlers, step):
    load = {"active": handlers, "buffered": 0, "jobsLeft": sys.maxsize, **step["load"]}
    held = load.get("held", load["buffered"])
    pop = rules.next_pop(Load(load["idle"], load["active"], load["buffered"], held, load["jobsLeft"]))
    expect(step, "asks", pop and [pop.jobs, pop.partitions])
    expect(step, "carriesOpenRuns", pop and pop.carries_open_runs)
    if "brings" in step:
        brings = {"jobs": pop.jobs, "jobBytes": 100, "ms": 0, "prefetch": True, **step["brings"]}
        jobs, is_ordered = brings["jobs"], "ordered" in brings
        lanes = brings.get("lanes", 1 if is_ordered else jobs)
        facts = jobs * brings["jobBytes"], brings["ms"], brings["prefetch"], not is_ordered, "suspect" in brings
        rules.popped(pop, Popped(jobs, lanes, *facts))
    return pop


def run(case):
    handlers, pop = case.get("handlers", 1), None
    rules = Rules(handlers, case.get("batch"), case.get("leaseMs", 60_000))
    for step in case["steps"]:
        for _ in range(step.get("times", step.get("ended", 1))):
            if "ended" in step:
                rules.job_ended(step["ms"])
            elif "load" in step:
                pop = pop_step(rules, handlers, step)
            else:
                member = getattr(rules, re.sub("[A-Z]", r"_\g<0>", step["call"]).lower())
                arguments = [pop if each == "pop" else each for each in step.get("with", ())]
                expect(step, "is", member(*arguments) if callable(member) else member)


for each in json.loads(Path(sys.argv[1]).read_text()):
    print(each["name"])
    run(each)
