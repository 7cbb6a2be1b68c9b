// `worker-cases.mjs FILE` runs the cases that all three libraries share; docs/contributors/worker.md
// has their format.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";

const { Rules } = await import(new URL("rules.js", import.meta.resolve("queencell")).href);

function expect(step: any, field: string, actual: unknown) {
  if (field in step) assert.deepEqual(actual, step[field], JSON.stringify({ step, actual }));
}

function popStep(rules: any, handlers: number, step: any) {
  const { buffered = 0 } = step.load;
  const defaults = { active: handlers, buffered, held: buffered, jobsLeft: Infinity };
  const pop = rules.nextPop({ ...defaults, ...step.load });
  expect(step, "asks", pop ? [pop.jobs, pop.partitions] : null);
  expect(step, "carriesOpenRuns", pop?.carriesOpenRuns);
  if (step.brings) {
    const { jobs = pop.jobs, jobBytes = 100, ms = 0, prefetch = true, ordered } = step.brings;
    rules.popped(pop, {
      jobs,
      lanes: step.brings.lanes ?? (ordered ? 1 : jobs),
      sizeBytes: jobs * jobBytes,
      ms,
      allowsPrefetch: prefetch,
      hasUnordered: !ordered,
      hasSuspect: "suspect" in step.brings,
    });
  }
  return pop;
}

for (const each of JSON.parse(readFileSync(process.argv[2], "utf8"))) {
  const { name, handlers = 1, batch, leaseMs = 60_000, steps } = each;
  test(name, () => {
    const rules = new Rules(handlers, batch, leaseMs);
    let pop: unknown;
    for (const step of steps) {
      for (let times = step.times ?? step.ended ?? 1; times > 0; times--) {
        if (step.ended) rules.jobEnded(step.ms);
        else if (step.load) pop = popStep(rules, handlers, step);
        else {
          const member = rules[step.call];
          const values = (step.with ?? []).map((value: unknown) => (value === "pop" ? pop : value));
          expect(step, "is", typeof member === "function" ? member.apply(rules, values) : member);
        }
      }
    }
  });
}
