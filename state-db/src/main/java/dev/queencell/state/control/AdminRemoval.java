package dev.queencell.state.control;

import dev.queencell.platform.Json;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import tools.jackson.databind.node.ObjectNode;

/**
 * What ended, and what did not, when a person lost the role admin on a cluster, or the rights of an
 * operator. An admin who was shown a link may have used it, so the accounts of such links lose
 * their passwords. API keys are only listed, because programs depend on them.
 *
 * @param revokedPasswords the addresses of the accounts that need a reset link now
 * @param keys the live keys that the person or one of those accounts made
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
    tx.change("links/end_of_issuer", admin.id(), cluster.id());
    var revoked = new ArrayList<String>();
    for (var id :
        tx.list("accounts/seen_by", UUID.class, cluster.tenantId(), admin.id(), cluster.id())) {
      var account = Accounts.lock(tx, id);
      // A verified account was seen with an operator's rights, and keeps its password until those
      // end.
      if (!account.verified()) {
        revoke(tx, account, Target.in(cluster, id), admin);
        revoked.add(account.email());
      }
    }
    return new AdminRemoval(
        revoked,
        tx.list(
            "keys/live_of_creators",
            ObjectNode.class,
            cluster.id(),
            creators(admin, revoked),
            TransactionRunner.ROWS_MAX));
  }

  /**
   * An operator was admin of every cluster, and may hold verified accounts too.
   *
   * @param keepPasswords the caller vouches that the operator holds no other account
   */
  public static AdminRemoval ofOperator(Mutation tx, Account operator, boolean keepPasswords)
      throws SQLException {
    tx.change("links/lock");
    tx.change("links/end_of_issuer", operator.id(), null);
    var seen = tx.list("accounts/seen_by_operator", UUID.class, operator.id());
    var revoked = new ArrayList<String>();
    if (keepPasswords) {
      tx.change("accounts/forget_seen_by", seen, operator.id());
    } else {
      for (var id : seen) {
        var account = Accounts.lock(tx, id);
        revoke(tx, account, account.target(), operator);
        revoked.add(account.email());
      }
    }
    return new AdminRemoval(
        revoked,
        tx.list(
            "keys/live_of_creators_anywhere",
            ObjectNode.class,
            creators(operator, revoked),
            TransactionRunner.ROWS_MAX));
  }

  private static void revoke(Mutation tx, Account account, Target target, Account seenBy)
      throws SQLException {
    Passwords.revoke(tx, account);
    tx.auditSystem(target, "password_revoked", Json.object().put("link_seen_by", seenBy.email()));
  }

  private static List<String> creators(Account removed, List<String> revoked) {
    return Stream.concat(revoked.stream(), EmailAddress.spellings(removed.email()).stream())
        .toList();
  }
}
