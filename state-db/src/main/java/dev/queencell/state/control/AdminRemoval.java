package dev.queencell.state.control;

import dev.queencell.platform.Json;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import tools.jackson.databind.node.ObjectNode;

/**
 * What ended, and what did not, when a person lost the role admin on a cluster. An admin who was
 * shown a link may have used it, so the accounts of such links lose their passwords. API keys are
 * only listed, because programs depend on them.
 *
 * @param revokedPasswords the addresses of the accounts that need a reset link now
 * @param keys the cluster's live keys that the person or one of those accounts made
 */
public record AdminRemoval(List<String> revokedPasswords, List<ObjectNode> keys) {
  public static final AdminRemoval NONE = new AdminRemoval(List.of(), List.of());

  /** The outcome of this removal and of one from another cluster. */
  public AdminRemoval plus(AdminRemoval other) {
    return new AdminRemoval(
        Stream.concat(revokedPasswords.stream(), other.revokedPasswords.stream()).toList(),
        Stream.concat(keys.stream(), other.keys.stream()).toList());
  }

  static AdminRemoval run(Mutation tx, ClusterRow cluster, Account admin) throws SQLException {
    tx.change("links/lock");
    tx.change("links/end_of_issuer", cluster.tenantId(), admin.id(), cluster.id());
    var revoked = new ArrayList<String>();
    for (var id :
        tx.list("accounts/seen_by", UUID.class, cluster.tenantId(), admin.id(), cluster.id())) {
      var account = Accounts.lock(tx, id);
      // The operator may have verified the account while its row was awaited.
      if (!account.verified()) {
        Passwords.revoke(tx, account);
        tx.auditSystem(
            Target.in(cluster, id),
            "password_revoked",
            Json.object().put("link_seen_by", admin.email()));
        revoked.add(account.email());
      }
    }
    var creators = new ArrayList<>(revoked);
    creators.addAll(EmailAddress.spellings(admin.email()));
    return new AdminRemoval(
        revoked,
        tx.list(
            "keys/live_of_creators", ObjectNode.class, cluster.id(), creators, Ledger.ROWS_MAX));
  }
}
