/** The routes of sign-up, invitations, password resets and leaving. */
package dev.queencell.state.features.signup;
