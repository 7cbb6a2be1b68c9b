// The task that moves the messages of an SQS dead-letter queue back. The page starts, shows and stops it.
import {
  Dialog,
  Field,
  POLL_MS,
  Strip,
  count,
  html,
  notify,
  refresh,
  relative,
  serverNow,
  session,
  some,
  useEffect,
  useLoad,
  useRef,
  useState,
} from "../kit.js";
import { arnOf, callSqs } from "./sqs.js";

/**
 * @typedef {object} Task
 * @property {string} Status
 * @property {string} [TaskHandle]
 * @property {string} [FailureReason]
 * @property {number} ApproximateNumberOfMessagesMoved
 * @property {number} ApproximateNumberOfMessagesToMove
 * @property {number} StartedTimestamp
 */

const RUNNING_POLL_MS = 1_000;
const ENDED_SHOWN_MS = 24 * 3_600_000;

/** @type {Record<string, [title: string, tone?: string]>} */
const STATUSES = {
  RUNNING: ["Redriving"],
  COMPLETED: ["Redrive done", "good"],
  CANCELLED: ["Redrive stopped"],
  FAILED: ["Redrive failed", "bad"],
};

/** @param {{ queue: import("./queue-list.js").ListedQueue }} of the dead-letter queue */
export function Redrive({ queue: { name, sources, messages } }) {
  /** @param {Record<string, string>} values */
  async function start({ DestinationArn, MaxNumberOfMessagesPerSecond }) {
    await callSqs("StartMessageMoveTask", {
      SourceArn: arnOf(name),
      DestinationArn: DestinationArn || undefined,
      MaxNumberOfMessagesPerSecond: Number(MaxNumberOfMessagesPerSecond),
    });
  }
  const destinations = [
    ["", "The queue that each message came from"],
    ...sources.map((source) => [arnOf(source), source]),
  ];
  return html`
    <${Dialog} title="Redrive ${some(messages.pending, "message")} of ${name}" action="Start the redrive" onSubmit=${start}>
      ${sources.length > 1 && html`<p>This moves the dead letters of all its source queues: ${sources.join(", ")}.</p>`}
      <${Field} label="Destination" name="DestinationArn" options=${destinations} />
      <${Field} label="Messages per second" name="MaxNumberOfMessagesPerSecond" type="number" min="1" max="500" required value="100" />
      <p>The redrive continues if you close this page. Stopping it neither loses nor duplicates messages.</p>
    <//>`;
}

/** @param {Task} task */
function Progress(task) {
  const { Status, TaskHandle, FailureReason, StartedTimestamp } = task;
  const moved = task.ApproximateNumberOfMessagesMoved;
  const total = task.ApproximateNumberOfMessagesToMove;
  const runs = Status === "RUNNING";
  const [title, tone] = STATUSES[Status];
  const stop = () =>
    callSqs("CancelMessageMoveTask", { TaskHandle }).then(refresh, (error) =>
      notify(error.message),
    );
  return html`
    <${Strip} tone=${tone} role=${null} title="${title}: ${count(moved)} of ${count(total)}"
      actions=${runs && session.may("admin") && html`<button onClick=${stop}>Stop the redrive</button>`}>
      ${runs && html`<progress aria-label="Redrive" max=${total} value=${moved} />`}
      <span class="quiet">Started ${relative(StartedTimestamp)}. ${FailureReason}</span>
    <//>`;
}

/**
 * The newest task of a dead-letter queue. The page refreshes when it ends.
 * @param {{ queue: string }} of
 */
export function LastRedrive({ queue }) {
  const [everyMs, setEveryMs] = useState(POLL_MS);
  /** @type {{ data?: { Results?: Task[] }, error?: Error }} */
  const { data, error } = useLoad(
    () => callSqs("ListMessageMoveTasks", { SourceArn: arnOf(queue) }),
    [queue],
    everyMs,
  );
  const task = data?.Results?.[0];
  const runs = task?.Status === "RUNNING";
  const ran = useRef(false);
  useEffect(() => {
    if (ran.current && !runs) refresh();
    ran.current = runs;
    setEveryMs(runs ? RUNNING_POLL_MS : POLL_MS);
  }, [runs]);
  if (error)
    return html`<${Strip} tone="warn" title="The progress of redrives is unknown">${error.message}<//>`;
  const isShown = task && (runs || serverNow() - task.StartedTimestamp < ENDED_SHOWN_MS);
  return isShown && html`<${Progress} ...${task} />`;
}
