// The dialogs in which people see their recent sign-ins and manage their second factor.
import {
  Code,
  Dialog,
  Facts,
  Field,
  Loaded,
  Opens,
  Section,
  Strip,
  Table,
  When,
  del,
  get,
  html,
  openDialog,
  post,
  renewingSession,
  useLoad,
} from "../kit.js";
import { CodeField } from "./code-field.js";
import { CurrentPassword } from "./password.js";

/** @typedef {{ at: string, client: string }} SignIn */

/** The light border that scanners need around a QR code, in modules. */
const QUIET_ZONE = 4;

/** @param {{ rows: string[] }} code a dark module is "1" */
function QrCode({ rows }) {
  const size = rows.length + 2 * QUIET_ZONE;
  const modules = rows.flatMap((row, y) =>
    Array.from(
      row.matchAll(/1/g),
      ({ index }) => `M${index + QUIET_ZONE} ${y + QUIET_ZONE}h1v1h-1z`,
    ),
  );
  return html`
    <svg role="img" aria-label="QR code of the setup key" width=${4 * size} height=${4 * size} viewBox="0 0 ${size} ${size}"
      shape-rendering="crispEdges">
      <rect width=${size} height=${size} fill="#fff" /><path d=${modules.join("")} fill="#000" />
    </svg>`;
}

/** @param {{ code: string }} body */
async function confirmSetup(body) {
  const { recovery_codes } = await renewingSession(post("/auth/second-factor/confirm", body));
  openDialog(html`
    <${Dialog} title="Your second factor is on">
      <${Strip} tone="warn" title="Save these recovery codes now">
        They are shown only once. If you lose your device, you can use each code once to sign in.
      <//>
      <${Code} text=${recovery_codes.join("\n")} />
    <//>`);
}

/** @param {{ password: string }} body */
async function beginSetup(body) {
  const { secret, qr } = await post("/auth/second-factor", body);
  openDialog(html`
    <${Dialog} title="Set up your authenticator app" action="Enable second factor" onSubmit=${confirmSetup}>
      <p>Scan the QR code with the app, or enter the setup key below it.</p>
      <${QrCode} rows=${qr} />
      <${Code} text=${secret} />
      <${Field} label="Authentication code" name="code" inputmode="numeric" autocomplete="one-time-code" required
        hint="The six digits that the app shows now. Your other sessions will end." />
    <//>`);
}

const AddFactor = () => html`
  <${Dialog} title="Add a second factor" action="Continue" onSubmit=${beginSetup}>
    <p>To sign in, you will also need a code from an authenticator app. API keys are not affected.</p>
    <${CurrentPassword} />
  <//>`;

/** @param {{ password: string, code: string }} body */
const turnOff = (body) =>
  renewingSession(del("/auth/second-factor", {}, body)).then(() => "Your second factor is off.");

const RemoveFactor = () => html`
  <${Dialog} title="Turn the second factor off" action="Disable second factor" danger onSubmit=${turnOff}>
    <p>You will sign in with only your password. Your recovery codes stop working, and your other sessions end.</p>
    <${CurrentPassword} />
    <${CodeField} />
  <//>`;

/** @type {{ title: string, cell: (row: SignIn) => unknown }[]} */
const COLUMNS = [
  { title: "When", cell: ({ at }) => html`<${When} at=${at} />` },
  { title: "IP address", cell: ({ client }) => client },
];

const UNVERIFIED =
  "not verified. To verify it, use a reset link that you get by email or from the operator.";

/** @param {{ verified_by: string | null, second_factor: boolean, recovery_codes_left: number, sign_ins: SignIn[] }} account */
function overview({ verified_by, second_factor, recovery_codes_left, sign_ins }) {
  const facts = {
    "Email address": verified_by ? "verified" : UNVERIFIED,
    "Second factor": second_factor ? `on; recovery codes left: ${recovery_codes_left}` : "off",
  };
  const action = second_factor
    ? html`<${Opens} class="destroys" dialog=${RemoveFactor}>Turn the second factor off<//>`
    : html`<${Opens} class="primary" dialog=${AddFactor}>Add a second factor<//>`;
  return html`
    <${Facts} of=${facts} />
    <div class="actions">${action}</div>
    <${Section} title="Recent sign-ins"><${Table} label="Sign-ins" columns=${COLUMNS} rows=${sign_ins} /><//>`;
}

export function Security() {
  const load = useLoad(() => get("/auth/security"));
  return html`<${Dialog} title="Security"><${Loaded} from=${load}>${overview}<//><//>`;
}
