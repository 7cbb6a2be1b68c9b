// The field for a code of the second factor.
import { Field, html } from "../kit.js";

export const CodeField = () => html`
  <${Field} label="Authentication code" name="code" autocomplete="one-time-code" required maxlength="40"
    hint="The six digits from your authenticator app, or a recovery code." />`;
