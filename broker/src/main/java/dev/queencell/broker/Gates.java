package dev.queencell.broker;

import dev.queencell.broker.auth.AccessControl;
import dev.queencell.broker.crypto.PayloadCipher;
import dev.queencell.broker.maintenance.Maintenance;
import dev.queencell.broker.spool.OwnerClient;
import dev.queencell.broker.spool.Pushes;

/**
 * The parts that stand between a request and the engine. Their creator closes them, not the API.
 *
 * @param access who may call what
 * @param maintenance what is paused
 * @param pushes where pushes go in
 * @param cipher opens payloads on their way out
 * @param owner asks the broker that owns the database, when this one does not
 */
public record Gates(
    AccessControl access,
    Maintenance maintenance,
    Pushes pushes,
    PayloadCipher cipher,
    OwnerClient owner) {}
