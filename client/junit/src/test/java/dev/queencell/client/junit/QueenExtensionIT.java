package dev.queencell.client.junit;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.client.NewMessage;
import dev.queencell.client.PopRequest;
import dev.queencell.client.QueenClient;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.RepeatedTest;

@QueenTest
class QueenExtensionIT {
  @BeforeEach
  void sendOne(QueenClient queen) {
    assertEquals(List.of(), queen.queues());
    queen.send(NewMessage.of("q", "one"));
  }

  @RepeatedTest(2)
  void eachTestHasATenantOfItsOwnAndSharesItWithItsSetUp(TestTenant tenant) {
    assertEquals(1, tenant.client().pop(PopRequest.fromQueue("q")).size());
  }
}
