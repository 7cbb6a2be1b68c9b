// One message at an address of its own.
import { Screen, html } from "../kit.js";
import { MessageView } from "./messages.js";

/** @param {{ query: Record<string, string> }} screen */
export default function Message({ query }) {
  return html`
    <${Screen} title="Message">
      <${MessageView} key=${JSON.stringify(query)} ...${query} />
    <//>`;
}
