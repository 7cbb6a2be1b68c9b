package dev.queencell.state.control;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.platform.sql.Statements;
import dev.queencell.platform.sql.Tx;
import dev.queencell.state.StateSchema;
import dev.queencell.testsupport.TestDatabase;
import java.util.List;
import org.flywaydb.core.Flyway;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.node.ObjectNode;

/**
 * Tests the migration that derives from the audit trail who may have seen existing accounts'
 * invitation or reset links, and which terms a tenant has accepted.
 */
class AccountsMigrationIT {
  @RegisterExtension static final TestDatabase DATABASE = StateSchema.migrated();

  private static final String FORMER_ROWS =
      """
      SET search_path = queen_proxy;
      INSERT INTO tenants (id, slug, name) VALUES (md5('acme')::uuid, 'acme', 'acme');
      INSERT INTO users (id, tenant_id, email, is_operator)
      SELECT md5(name)::uuid, md5('acme')::uuid, name, name = 'ops' FROM unnest('{ann,bob,kim,ops,vic}'::text[]) AS name;
      INSERT INTO operations (at, tenant_id, actor, actor_id, action, target)
      SELECT now() - interval '1 hour', md5('acme')::uuid, 'user', md5(issuer)::uuid, action, target
      FROM (VALUES ('ann', 'bob'), ('bob', 'kim'), ('ann', 'ops'), ('ann', 'vic')) AS invited (issuer, name),
        LATERAL (VALUES ('console_invitation_link_issued', name), ('invitation_accepted', md5(name)::uuid::text)) AS done (action, target);
      INSERT INTO operations (at, actor, action, meta)
      SELECT now() - n * interval '1 day', 'control_plane', 'sign_up_set', jsonb_build_object('terms', n || ' days old')
      FROM unnest('{1,3,5}'::int[]) AS n;
      INSERT INTO operations (at, tenant_id, actor, actor_id, action)
      VALUES (now() - interval '2 days', md5('acme')::uuid, 'user', md5('ann')::uuid, 'signed_up');
      INSERT INTO operations (actor, action, target) VALUES ('control_plane', 'member_revoked', md5('vic')::uuid);
      INSERT INTO operations (actor, action, target) VALUES ('control_plane', 'password_set', md5('vic')::uuid)\
      """;

  @Test
  void anAccountOfAnAdminsLinkBecomesUnverifiedAndATenantKeepsItsTerms() throws Exception {
    var flyway =
        Flyway.configure()
            .dataSource(DATABASE.jdbcUrl(), DATABASE.user(), DATABASE.password())
            .schemas("queen_proxy")
            .locations("classpath:dev/queencell/state/schema");
    try (var connection = DATABASE.connect();
        var statement = connection.createStatement()) {
      statement.execute("DROP SCHEMA queen_proxy CASCADE");
      flyway.target("15").load().migrate();
      statement.execute(FORMER_ROWS);
      flyway.target("latest").load().migrate();
      try (var unverified =
          statement.executeQuery(
              """
              SELECT string_agg(email || ARRAY(SELECT email FROM users WHERE id = ANY (u.link_seen_by) ORDER BY 1)::text, ' ' ORDER BY email)
              FROM users u WHERE verified_by IS NULL\
              """)) {
        assertTrue(unverified.next());
        assertEquals("bob{ann} kim{ann,bob}", unverified.getString(1));
      }
      assertEquals(1, DATABASE.number("SELECT count(*) FROM queen_proxy.users WHERE was_removed"));
      var tx = new Tx(connection, new Statements("/dev/queencell/state/sql/"));
      var record =
          tx.one("billing/records", ObjectNode.class, List.of("ann"), List.of(), 1).orElseThrow();
      assertEquals("3 days old", record.at("/accepted_terms/text").stringValue());
    }
  }
}
