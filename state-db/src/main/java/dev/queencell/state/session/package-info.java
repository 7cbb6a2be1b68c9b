/**
 * Manages users' sessions: checks passwords and second factors, signs and verifies tokens, looks up
 * current roles, and ends sessions. Independent of cookies and routes.
 */
package dev.queencell.state.session;
