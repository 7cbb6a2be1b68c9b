/**
 * Signs and reads JSON Web Tokens and hashes keys, with the JDK's cryptography. Callers judge the
 * claims and choose the accepted algorithms and keys.
 */
package dev.queencell.platform.token;
