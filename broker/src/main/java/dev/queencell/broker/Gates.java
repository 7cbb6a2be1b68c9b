package dev.queencell.broker;

import dev.queencell.broker.api.auth.AccessControl;
import dev.queencell.broker.api.maintenance.Maintenance;
import dev.queencell.broker.spool.OwnerClient;
import dev.queencell.broker.spool.Pushes;
import dev.queencell.broker.storage.crypto.PayloadCipher;

/**
 * The services that the broker's HTTP routes use in front of the queue engine. Their creator closes
 * them, not the API.
 *
 * @param access authorises requests
 * @param maintenance the operator's pause switches
 * @param pushes routes pushes to the engine or to a buffer on local disk
 * @param cipher decrypts payloads for responses
 * @param owner the client for the broker that owns the database, when this one does not
 */
public record Gates(
    AccessControl access,
    Maintenance maintenance,
    Pushes pushes,
    PayloadCipher cipher,
    OwnerClient owner) {}
