/**
 * Signed JSON Web Tokens as all services make and read them, and hashes of keys, on the JDK's own
 * cryptography. Decides nothing about a token's claims, nor which algorithms and keys are good for
 * whom.
 */
package dev.queencell.http.token;
