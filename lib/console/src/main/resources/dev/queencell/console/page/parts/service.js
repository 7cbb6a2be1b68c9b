// What the operator publishes about the service: its name, contact, terms and first plan.
import { get, html, useLoad } from "../kit.js";

/**
 * @typedef {object} Offer
 * @property {string} mode
 * @property {string | null} contact
 * @property {string | null} terms
 * @property {boolean} mail
 * @property {string | null} service_name
 * @property {{ code: string, limits: Record<string, number> } | null} plan
 */

/** @returns {{ data?: Offer }} */
export const useOffer = () => useLoad(() => get("/auth/sign-up"));

/** The operator's contact, as a link if it is a mail address or a web address. */
export function Contact() {
  const contact = useOffer().data?.contact;
  if (!contact) return null;
  const isUrl = /^https?:\/\/\S+$/.test(contact);
  const href = isUrl ? contact : /^[^\s@:]+@[^\s@]+$/.test(contact) && `mailto:${contact}`;
  return html`<p class="quiet">Contact: ${href ? html`<a href=${href} target="_blank">${contact}</a>` : contact}</p>`;
}
