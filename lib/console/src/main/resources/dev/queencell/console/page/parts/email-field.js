// The field for a new email address.
import { Field, html } from "../kit.js";

/**
 * Not `type="email"`: Chromium would send "straße.example" as "strasse.example", a domain that somebody else may own.
 * @param {Record<string, unknown>} properties of a `Field`
 */
export const EmailField = (properties) => html`
  <${Field} label="Email" name="email" inputmode="email" autocapitalize="none" spellcheck=${false}
    pattern=" *[^@ ]+@[^@ ]+ *" title="An email address" ...${properties} />`;
