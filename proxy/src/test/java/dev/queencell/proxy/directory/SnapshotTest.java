package dev.queencell.proxy.directory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.github.benmanes.caffeine.cache.Ticker;
import dev.queencell.platform.Json;
import dev.queencell.proxy.upstream.HttpCalls;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.Ports;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SnapshotTest {
  private static final String TOKEN = "the edge token";
  private static final String CLUSTER =
      """
      {"id":"c1","slug":"acme","broker_tenant_uuid":"t1","status":"suspended",
       "limits":{"max_queues":3},"cell":{"slug":"one","base_url":"http://127.0.0.1:1"}}\
      """;
  private static final KeyView KEY =
      new KeyView("k1", "c1", Set.of(), "Z3JhbnRz", "loader", "5ec2e7");
  private static final Directory.Times TIMES = new Directory.Times(30_000, 600_000, 0);

  @TempDir private Path folder;

  @Test
  void aChangeIsAppendedAndTheNextProcessResumesTheFeed() throws Exception {
    var directory = directory();
    long wholeBytes = writeThenRevoke(directory);
    assertTrue(Files.size(file()) - wholeBytes < 1_000, "one change does not write all keys");
    var next = restored(TOKEN);
    assertEquals(new StateClient.Position("e", 8), next.position);
    assertEquals(1_999, next.keys());
    assertNull(next.keys.held("hash7"));
    assertEquals(directory.bySlug.held("acme"), next.clusterBySlug("acme", false).orElseThrow());
  }

  @Test
  void aFileThatACrashCutOffHasTheFeedRepeatTheLastChange() throws Exception {
    long wholeBytes = writeThenRevoke(directory());
    Files.write(file(), Arrays.copyOf(Files.readAllBytes(file()), (int) wholeBytes + 20));
    var next = restored(TOKEN);
    assertEquals(new StateClient.Position("e", 7), next.position);
    assertEquals(2_000, next.keys());
  }

  @Test
  void theNextProcessAppendsAfterTheLastWholeRecord() throws Exception {
    int wholeBytes = (int) writeThenRevoke(directory());
    var cut = Arrays.copyOf(Files.readAllBytes(file()), wholeBytes + 20);
    Files.write(file(), cut);
    var second = directory();
    try (var snapshot = new Snapshot(folder, TOKEN, second)) {
      second.recall();
      second.keys.forget("hash9");
      second.position = new StateClient.Position("e", 9);
      snapshot.touch();
    }
    assertTrue(
        Arrays.equals(cut, 0, wholeBytes, Files.readAllBytes(file()), 0, wholeBytes),
        "a start does not write all keys");
    var third = restored(TOKEN);
    assertEquals(new StateClient.Position("e", 9), third.position);
    assertEquals(1_999, third.keys());
    assertNull(third.keys.held("hash9"));
  }

  @Test
  void aStartReadsOnlyThePositionAndKeepsTheUnreadFileTrue() throws Exception {
    writeThenRevoke(directory());
    var second = directory();
    try (var snapshot = new Snapshot(folder, TOKEN, second)) {
      assertEquals(new StateClient.Position("e", 8), second.position);
      assertEquals(0, second.keys());
      snapshot.note(new Names(Set.of(), Set.of(), Set.of("hash9")));
      second.position = new StateClient.Position("e", 9);
      snapshot.touch();
    }
    var third = restored(TOKEN);
    assertEquals(1_998, third.keys());
    assertNull(third.keys.held("hash9"));
  }

  @Test
  void aQuestionThatFailsHasTheFileReadWithoutWhatChangedSinceTheStart() throws Exception {
    writeThenRevoke(directory());
    try (var calls = new HttpCalls()) {
      var away = new StateClient(calls, URI.create("http://127.0.0.1:" + Ports.free()), TOKEN);
      var second = new Directory(away, TIMES, Ticker.systemTicker());
      try (var _ = new Snapshot(folder, TOKEN, second)) {
        var revoked = new Names(Set.of(), Set.of(), Set.of("hash9"));
        assertThrows(StateUnavailableException.class, () -> second.renew(revoked));

        assertEquals(KEY, second.keyByHash("hash1", true).orElseThrow());
        assertThrows(StateUnavailableException.class, () -> second.keyByHash("hash9", true));
        assertEquals(1_998, second.keys());
      }
    }
  }

  @Test
  void anUnreadFileIsWrittenAnewOnlyWhenTheLoadAfterAGapIsComplete() throws Exception {
    writeThenRevoke(directory());
    for (boolean completes : List.of(false, true)) {
      var next = directory();
      try (var snapshot = new Snapshot(folder, TOKEN, next)) {
        next.markAllStale();
        next.position = new StateClient.Position("other", 1);
        next.keys.put("hash1", KEY, next.freshness.stamp(0));
        next.freshness.confirmed();
        if (completes) {
          next.renewed();
        }
        snapshot.touch();
      }
      assertEquals(completes ? 1 : 1_999, restored(TOKEN).keys());
      assertEquals(completes ? next.position : null, restored(TOKEN).position);
    }
  }

  @Test
  void aFaultBeforeTheLastRecordBringsNoRevokedKeyBack() throws Exception {
    int wholeBytes = (int) writeThenRevoke(directory());
    var bytes = Files.readAllBytes(file());
    bytes[wholeBytes + 20] ^= 1;
    Files.write(file(), bytes);
    assertNull(restored(TOKEN).keys.held("hash7"));
  }

  @Test
  void aDamagedFileIsWrittenAnew() throws Exception {
    writeThenRevoke(directory());
    var bytes = Files.readAllBytes(file());
    bytes[bytes.length - 1] ^= 1;
    Files.write(file(), bytes);
    var second = directory();
    try (var snapshot = new Snapshot(folder, TOKEN, second)) {
      second.position = new StateClient.Position("e", 9);
      snapshot.touch();
    }
    assertEquals(new StateClient.Position("e", 9), restored(TOKEN).position);
  }

  @Test
  void anotherTokenOpensNothing() throws Exception {
    writeThenRevoke(directory());
    assertEquals(0, restored("another token").keys());
  }

  /** Writes 2,000 keys, then the revocation of one; returns the file's size between the two. */
  private long writeThenRevoke(Directory directory) throws Exception {
    var listing = new Listing();
    listing.add(ClusterView.of(Json.mapper().readTree(CLUSTER)));
    for (int i = 0; i < 2_000; i++) {
      listing.keys().put("hash" + i, KEY);
    }
    directory.take(listing, directory.freshness.stamp(0));
    directory.position = new StateClient.Position("e", 7);
    directory.freshness.confirmed();
    try (var snapshot = new Snapshot(folder, TOKEN, directory)) {
      snapshot.touch();
      Await.until("it is written", () -> Files.exists(file()));
      long wholeBytes = Files.size(file());
      directory.keys.forget("hash7");
      directory.position = new StateClient.Position("e", 8);
      snapshot.touch();
      Await.until("the change too", () -> restored(TOKEN).position.next() == 8);
      return wholeBytes;
    }
  }

  private Directory restored(String token) {
    var directory = directory();
    new Snapshot(folder, token, directory).close();
    directory.recall();
    return directory;
  }

  private static Directory directory() {
    return new Directory(null, TIMES, Ticker.systemTicker());
  }

  private Path file() {
    return folder.resolve("directory.snapshot");
  }
}
