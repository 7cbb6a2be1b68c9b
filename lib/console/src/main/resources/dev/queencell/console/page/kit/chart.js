// @ts-nocheck
// Lines over time, in SVG that stretches to its box. The scale begins at 0.
import { html, useState } from "../preact.js";
import { Dialog, openDialog } from "./dialog.js";
import { count, dateTime } from "./format.js";

const clock = (time) => dateTime(time).slice(11, 16);

/** The next of 1, 2, 5, 10, 20 and so on: a step of the scale. */
function roundUp(value) {
  const power = 10 ** Math.floor(Math.log10(value));
  return [1, 2, 5, 10].map((step) => step * power).find((step) => step >= value);
}

/** The runs of known values, as points in a box of 100 by 100. */
function runs(values, x, y) {
  const all = [[]];
  values.forEach((value, i) => (value == null ? all.push([]) : all.at(-1).push([x(i), y(value)])));
  return all.filter((run) => run.length > 0);
}

/**
 * `times` are rising milliseconds and `lines` are { name, values }, where null leaves a gap.
 * `limit` draws a dashed line, such as a cap. The pointer shows the values at a time. A chart
 * with a `title` opens a `large` copy of itself on a click.
 */
export function Chart(chart) {
  const { title, times, lines, format = count, limit, large, formatTime = clock } = chart;
  const [pointed, setPointed] = useState(null);
  const values = lines.flatMap((line) => line.values).filter((value) => value != null);
  const peak = values.length > 0 ? Math.max(...values) : null;
  const highest = Math.max(peak, limit ?? 0) || 1;
  const steps = large ? 4 : 2;
  const top = highest === limit ? limit : steps * roundUp(highest / steps);
  const span = times.at(-1) - times[0];
  const x = (i) => (span ? (100 * (times[i] - times[0])) / span : 100);
  const y = (value) => 100 - (95 * value) / top;
  const at = pointed < times.length ? pointed : null;
  function point(event) {
    const box = event.currentTarget.getBoundingClientRect();
    const away = times.map((_, i) => Math.abs(box.left + (x(i) * box.width) / 100 - event.clientX));
    setPointed(away.length > 0 ? away.indexOf(Math.min(...away)) : null);
  }
  const draw = (run) => html`
    <path class="area" d="M${run[0][0]},100L${run.join("L")}V100" />
    <path class=${run.length > 1 ? "line" : "line dot"} d="M${run.join("L")}h0.01" />`;
  const legend = (line, i) => html`
    <span class="series-${i}">${line.name} ${at != null && format(line.values[at])}</span>`;
  const summary = peak == null ? "no data" : `peak ${format(peak)}`;
  const ticks = Array.from({ length: steps + 1 }, (_, i) => top * (1 - i / steps));
  const picture = html`
    <svg viewBox="0 0 100 100" preserveAspectRatio="none" role="img"
      aria-label="${lines.map((line) => line.name).join(", ")}: ${summary}"
      onPointerMove=${point} onPointerLeave=${() => setPointed(null)}>
      ${ticks.map((tick) => html`<path class="grid" d="M0,${y(tick)}H100" />`)}
      ${lines.map((line, i) => html`<g class="series-${i}">${runs(line.values, x, y).map(draw)}</g>`)}
      ${limit > 0 && html`<path class="rule" d="M0,${y(limit)}H100" />`}
      ${at != null && html`<path class="rule" d="M${x(at)},0V100" />`}
    </svg>`;
  const enlarge = () =>
    openDialog(html`<${Dialog} title=${title} wide><${Chart} ...${chart} large /><//>`);
  return html`
    <figure class="chart ${large ? "large" : ""}">
      <div class="scale" aria-hidden="true">${peak != null && ticks.map((tick) => html`<span>${format(tick)}</span>`)}</div>
      ${title && !large ? html`<button type="button" aria-label="Enlarge ${title}" onClick=${enlarge}>${picture}</button>` : picture}
      <div class="axis">
        <span>${times.length > 0 && formatTime(times[0])}</span>
        <span>${at == null ? summary : formatTime(times[at])}</span>
        <span>${times.length > 0 && formatTime(times.at(-1))}</span>
      </div>
      <figcaption>${lines.map(legend)}</figcaption>
    </figure>`;
}
