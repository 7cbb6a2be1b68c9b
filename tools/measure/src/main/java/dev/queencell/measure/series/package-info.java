/**
 * Plans and evaluates series of benchmark runs (points): the search for the highest rate (a
 * ladder), the capacity test, and the A/B comparison.
 *
 * <p>Computes the result, and the next point to measure, from the points' summaries. Runs no point
 * itself.
 *
 * <p>Each result is a JSON file with its {@code kind}, its options in {@code plan}, and the run ids
 * for each reason in {@code doubts}. A CSV file of the same name has its rows.
 *
 * <ul>
 *   <li>{@code ladder.json} has {@code finished}, {@code ceiling} and {@code rungs}. The ceiling
 *       has {@code ratePerSec} and {@code runId} (null when no rate passed), {@code limitRunId},
 *       {@code text} and {@code limitedBy}: as in a summary, or {@code latency} or {@code verdict},
 *       and null when no higher rate was tried. A rung has {@code ratePerSec}, {@code runId},
 *       {@code passes}, {@code failure} in words, {@code achievedShare}, its latencies, and the
 *       main figures of its summary. Runs are named {@code rate-500}, or {@code rate-500_2} after
 *       an interruption.
 *   <li>{@code capacity.json} has {@code finished}, {@code steps}, the suggested {@code capacity},
 *       and {@code answers} with {@code target}, the {@code tenants} that fit for a year, {@code
 *       limitedBy} and {@code text}. {@code stepTable}, {@code costTable} and {@code advice} are as
 *       printed. {@code capacity-setting.json} has the tenants' rates, and the limits of plan, disk
 *       and proxy. With {@code plan.quick}, {@code tenants} ignores the disk, {@code advice} states
 *       the precision, and {@code capacity} and {@code costTable} are null.
 *   <li>{@code compare.json} has {@code results}, one for each rate: the final sentence in {@code
 *       text}, the {@code rounds} that count, and {@code discardedRounds}, among which are {@code
 *       quotaRounds} and {@code rateNotHeldRounds}. {@code points} has each round's run ids and
 *       whether it {@code counts}; in a paired comparison it is empty, and {@code runId} names the
 *       one run. Each of the {@code metrics} has an {@code estimate}: {@code a}, {@code b}, {@code
 *       difference}, the 95% {@code margin}, {@code significant} and {@code rounds}.
 * </ul>
 */
package dev.queencell.measure.series;
