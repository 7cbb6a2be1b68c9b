// @ts-nocheck
// Pause, purge and delete.
import { Dialog, Field, del, go, html, link, post, route, some } from "../kit.js";

export const configure = (queue, options) => post("/api/v1/configure", { queue, options });

export function Pause({ queue }) {
  async function pause({ pops, pushes }) {
    await configure(queue, { paused: { pops: Boolean(pops), pushes: Boolean(pushes) } });
  }
  return html`
    <${Dialog} title="Pause ${queue}" action="Pause selected operations" onSubmit=${pause}>
      <${Field} type="checkbox" name="pops" value=${true} label="Pause pops"
        hint="Consumers receive no messages, and the backlog grows. Nothing is lost." />
      <${Field} type="checkbox" name="pushes" label="Pause pushes"
        hint="Pushes fail, and their messages are not stored." />
    <//>`;
}

export const Resume = ({ queue }) => html`
  <${Dialog} title="Resume ${queue}" action="Resume pushes and pops" onSubmit=${() => configure(queue, { paused: null })}>
    <p>Pushes and pops work again immediately.</p>
  <//>`;

/** A dialog for what can't be undone: it asks for the queue's name. */
export function Destroy({ queue, onSubmit, children, ...dialog }) {
  async function submit({ name }) {
    if (name !== queue) throw new Error(`Type ${queue} to confirm.`);
    return onSubmit();
  }
  return html`
    <${Dialog} danger onSubmit=${submit} ...${dialog}>
      <p>${children} This can't be undone.</p>
      <${Field} label="Type the queue's name" name="name" required hint=${queue} />
    <//>`;
}

export function Purge({ queue, partition }) {
  async function purge() {
    const { deleted } = await post("/api/v1/purge", { queue, partition });
    return `Purged ${some(deleted, "message")}.`;
  }
  const place = partition ? `partition ${partition}` : queue;
  return html`
    <${Destroy} title="Purge ${place}" action="Purge" queue=${queue} onSubmit=${purge}>
      Every message of ${place} is deleted, consumed or not. Settings, consumer groups and dead letters are kept.
    <//>`;
}

export function Delete({ queue }) {
  async function remove() {
    await del(route`/api/v1/resources/queues/${queue}`);
    go(link("queues"));
    return `Deleted the queue ${queue}.`;
  }
  return html`
    <${Destroy} title="Delete ${queue}" action="Delete" queue=${queue} onSubmit=${remove}>
      The queue is deleted with its messages, dead letters, groups and settings.
    <//>`;
}
