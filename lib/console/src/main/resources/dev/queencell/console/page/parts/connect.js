// How a program connects to this cluster: its URL, and a first program for each kind of client.
import {
  Code,
  Copy,
  Loaded,
  Section,
  Tabs,
  address,
  get,
  here,
  html,
  link,
  session,
  useLoad,
} from "../kit.js";
import { MAVEN_REPOSITORY, installCommands, useLibraries } from "./libraries.js";

/** @typedef {import("./libraries.js").Libraries} Libraries */
/** @typedef {{ title: string, page: string, feature?: string, steps: (libraries: Libraries) => string[] }} Client */

const ENVIRONMENT = `export QUEEN_URL=${location.origin}`;

const CURL = `queen() { curl -sS -H "Authorization: Bearer $QUEEN_KEY" "$QUEEN_URL/api/v1/$1" "\${@:2}"; }
queen push -d '{"items":[{"queue":"hello","payload":{"n":1}}]}'
queen 'pop/queue/hello?autoAck=true'`;

const PYTHON = `from queencell import Queen

queen = Queen()
queen.send("jobs", {"n": 1})
queen.work("jobs", lambda job: print(job.data))  # until Ctrl-C`;

const TYPESCRIPT = `import { Queen } from "queencell";

const queen = new Queen();
await queen.send("jobs", { n: 1 });
await queen.work("jobs", async (job) => console.log(job.data)); // until Ctrl-C`;

/**
 * All libraries have the cell's version.
 * @param {Libraries} libraries
 */
const versionOf = ({ typescript }) => typescript.slice("queencell-".length, -".tgz".length);

/** @param {string} version */
const pom = (version) => `<repositories>
  <repository><id>queencell</id><url>${MAVEN_REPOSITORY}</url></repository>
</repositories>
<dependencies>
  <dependency><groupId>dev.queencell</groupId><artifactId>client</artifactId><version>${version}</version></dependency>
</dependencies>`;

const JAVA = `import dev.queencell.client.*;

record Order(int number) {}

void main() {
  var queen = QueenClient.fromEnvironment();
  queen.send("orders", new Order(1));
  queen.work("orders", "billing", Order.class, job -> IO.println(job.payload())).keepAlive(); // until Ctrl-C
}`;

const SQS = `PAIR=$(curl -sS -X POST -H "Authorization: Bearer $QUEEN_KEY" "$QUEEN_URL/api/v1/sqs/credentials")
export AWS_ACCESS_KEY_ID=$(jq -r .access_key_id <<<"$PAIR") AWS_SECRET_ACCESS_KEY=$(jq -r .secret_access_key <<<"$PAIR")
sqs() { aws sqs --region us-east-1 --endpoint-url "$QUEEN_URL" "$@"; }
QUEUE=$(sqs create-queue --queue-name hello-sqs --query QueueUrl --output text)
sqs send-message --queue-url "$QUEUE" --message-body Hello
sqs receive-message --queue-url "$QUEUE"`;

/** @type {Record<string, Client>} */
const CLIENTS = {
  curl: { title: "curl", page: "README", steps: () => [`${ENVIRONMENT}\n${CURL}`] },
  python: {
    title: "Python",
    page: "libraries",
    steps: ({ python }) => [`${ENVIRONMENT}\n${installCommands("pip", python)}`, PYTHON],
  },
  typescript: {
    title: "TypeScript",
    page: "libraries",
    steps: ({ typescript }) => [
      `${ENVIRONMENT}\n${installCommands("npm", typescript)}`,
      TYPESCRIPT,
    ],
  },
  java: {
    title: "Java",
    page: "java-client",
    steps: (libraries) => [ENVIRONMENT, pom(versionOf(libraries)), JAVA],
  },
  sqs: { title: "SQS", page: "sqs", feature: "sqs", steps: () => [`${ENVIRONMENT}\n${SQS}`] },
};

/** A plan may have targets in a cell whose operator has not switched them on. */
function TargetsHint() {
  /** @type {{ data?: { targets?: boolean } }} */
  const proxy = useLoad(() => get("/healthz"));
  if (!proxy.data?.targets) return null;
  return html`
    <p class="quiet">
      Instead of running a worker, you can give the queue <a href="/console/docs?page=targets" target="_blank">a target</a> (a webhook):
      the cell then sends each job to a URL of your application.
    </p>`;
}

/** @param {{ client: Client }} properties */
function FirstProgram({ client: { steps, page } }) {
  /** @param {Libraries} libraries */
  const show = (libraries) => steps(libraries).map((text) => html`<${Code} text=${text} />`);
  const keys = session.may("admin")
    ? html`<a href=${link("keys")}>create one</a>`
    : "an admin can create one";
  return html`
    <${Loaded} from=${useLibraries()}>${show}<//>
    <p class="quiet">
      First export an API key of this cluster as <code>QUEEN_KEY</code>; ${keys}.
      ${" "}<a href="/console/docs?page=${page}" target="_blank">The manual</a> has the next steps.
    </p>`;
}

/**
 * A cluster that has queues shows no program until somebody chooses a client.
 * @param {{ isNew: boolean, features: Record<string, boolean> }} properties
 */
export function Connect({ isNew, features }) {
  const offered = Object.entries(CLIENTS).filter(
    ([, { feature }]) => !feature || features[feature],
  );
  const chosen = address().query.connect ?? (isNew ? "curl" : null);
  const tabs = offered.map(([name, { title }]) => ({
    title,
    href: here({ connect: name === chosen && !isNew ? null : name }),
    current: name === chosen,
  }));
  const client = offered.find(([name]) => name === chosen)?.[1];
  const url = html`<code>${location.origin}</code> <${Copy} text=${location.origin}>Copy URL<//>`;
  return html`
    <div class="card connect">
      <${Section} title="Connect" actions=${url} about=${isNew && "No queues yet. A program's first message creates its queue."}>
        <${Tabs} label="Client" tabs=${tabs} />
        ${client && html`<${FirstProgram} client=${client} />`}
        ${client && chosen !== "sqs" && features.targets && html`<${TargetsHint} />`}
      <//>
    </div>`;
}
