package dev.queencell.endtoend;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.microsoft.playwright.options.AriaRole;
import dev.queencell.platform.Json;
import dev.queencell.testsupport.Breadth;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** Tests pushing and viewing messages and their traces in the web console. */
class ConsoleMessagesIT extends ConsoleFixture {
  @Test
  @Breadth
  void aMessageShowsItsHeadersAndACopyKeepsThem() {
    var headers = "{\"type\":\"<b>paid</b>\"}";
    open(ADMIN, "messages");
    press("Push a message");
    field("Queue").fill("orders");
    field("Headers").fill(headers);
    press("Push");
    press("Create the queue");
    sees("Queued");
    row("hello").getByRole(AriaRole.BUTTON).click();
    sees("<b>paid</b>");
    look("message-headers");
    press("Push a copy");
    assertThat(field("Headers")).hasValue(headers);
  }

  @Test
  @Breadth
  void aPushSaysWhatBecameOfItAndThePayloadKeepsItsText() {
    var payload =
        "{\"20\": 1.10,\"10\":\"O'Neil\",\"id\":12345678901234567890123,\"id\":[{\"data\":\"]\\\"\"}]}";
    open(ADMIN, "messages");
    press("Push a message");
    field("Queue").fill("orders");
    field("Deduplication id").fill("order/1");
    field("Payload").fill("{");
    press("Push");
    sees("The payload is not JSON");
    field("Payload").fill(payload);
    sees("O'\\''Neil");
    look("push");
    press("Push");
    press("Create the queue");
    sees("Queued");
    row(payload).getByRole(AriaRole.BUTTON).click();
    sees("20: 1.1010: \"O'Neil\"id: 12345678901234567890123id: [1]");
    press("Show raw");
    assertThat(page.locator(".json")).hasText(payload);
    page.context().grantPermissions(List.of("clipboard-read", "clipboard-write"));
    press("Copy");
    sees("Copied");
    assertEquals(payload, page.evaluate("navigator.clipboard.readText()"));
    press("Push a copy");
    field("Deduplication id").fill("order/1");
    press("Push");
    sees("Duplicate");
    field("Deduplication id").fill("order/2");
    press("Push");
    assertThat(row(payload)).hasCount(2);
  }

  @Test
  void aPayloadWithMarkupQuotesAndAMegabyteIsFoundAndShownAsText() {
    var markup = "<img src=x onerror=console.error('ran')></pre><script>\"quoted\"</script>";
    var text = markup + "All work and no play. ".repeat(47_000) + "needle";
    cluster.push("orders", "<i>eu</i>", Map.of("<u>note</u>", text));
    cluster.push("orders", "asia", Map.of("order", 2, "items", List.of("tea", "cups")));
    open(VIEWER, "messages");
    assertThat(row("orders")).hasCount(2);
    look("messages");
    field("Payload contains").fill("needle");
    press("Search");
    assertThat(row("orders")).hasCount(1);
    row("<i>eu</i>").getByRole(AriaRole.BUTTON).click();
    sees("<u>note</u>");
    look("message");
    page.getByText("Show all").click();
    assertThat(page.locator(".json button")).hasCount(0);
    assertEquals(
        text, Json.mapper().readTree(page.locator(".json .string").textContent()).stringValue());
    assertThat(page.locator(":is(main, dialog) :is(img, script, u, i)")).hasCount(0);
    page.keyboard().press("Escape");
    assertThat(row("orders").getByRole(AriaRole.BUTTON)).isFocused();
    assertEquals(0, cluster.count("orders", "processing"));
  }

  @Test
  @Breadth
  void aMessageIsFoundByStatusAndIdAndHasAnAddress() {
    cluster.push("orders", "eu", "done");
    cluster.ack("billing", cluster.pop("orders", "billing"), "completed", null);
    cluster.push("orders", "eu", "open");
    open(VIEWER, "messages?status=completed");
    assertThat(row("")).containsText(new String[] {"done"});
    assertThat(row("done").locator("[data-title=Status]")).hasText("Finished");
    assertThat(row("")).hasCount(1);
    sees("Finished does not mean success");
    var id = cluster.get("/api/v1/messages").at("/messages/0/transactionId").stringValue();
    field("Status").selectOption("");
    field("Message or deduplication id").fill(id + " ");
    press("Search");
    assertThat(row("open").locator("[data-title=Offset]")).hasText("1");
    assertThat(row("")).hasCount(1);
    row("open").getByRole(AriaRole.BUTTON).click();
    follow("Open message");
    page.reload();
    sees(id);
    assertThat(row("billing").locator("[data-title=State]")).hasText("Waiting");
    look("message-address");

    var item = "{\"queue\":\"orders\",\"transactionId\":\"own\",\"payload\":{\"order_id\": 4711}}";
    cluster.send("POST", "/api/v1/push", "{\"items\":[" + item + "]}").ok();
    cluster.ack("billing", cluster.pop("orders", "billing"), "dlq", "card declined");
    cluster.ack("mail", cluster.pop("orders", "mail"), "dlq", "no mailbox");
    cluster.ack("archive", cluster.pop("orders", "archive"), "completed", null);
    open(VIEWER, "messages");
    field("Payload contains").fill("\"order_id\":4711");
    press("Search");
    assertThat(row("")).hasCount(1);
    row("4711").getByRole(AriaRole.BUTTON).click();
    sees("A dead letter of billingcard declined");
    sees("A dead letter of mailno mailbox");
    sees("Finished does not mean success");
    look("message-failures");
    var messageId = front().locator("dt:text-is('Message id') + dd").textContent();
    open(VIEWER, "messages?id=" + messageId);
    assertThat(row("")).hasText(new Pattern[] {Pattern.compile("4711")});
  }

  @Test
  @Breadth
  void aMessageWhoseIdNoPathCanHoldIsOpenedAndItsDeadLetterDeleted() {
    for (var id : List.of("./in/a.csv", "..")) {
      var item = Map.of("queue", "files", "transactionId", id, "payload", "file " + id);
      cluster.post("/api/v1/push", Map.of("items", List.of(item)));
      cluster.giveUp("files", "unreadable");
      open(ADMIN, "messages");
      row("\"file " + id + "\"").getByRole(AriaRole.BUTTON).click();
      sees("A dead letter of workersunreadable");
      open(ADMIN, "dead-letters");
      named(AriaRole.TABLE, "Dead letters").getByRole(AriaRole.BUTTON).click();
      press("Delete message");
      confirm("Delete");
      assertEquals(0, cluster.count("files", "deadLetter"));
    }
  }

  @Test
  @Breadth
  void aPartitionIsReadByOffset() {
    List.of("first", "second", "third").forEach(word -> cluster.push("orders", "eu", word));
    open(ADMIN, "queue?queue=orders&tab=partitions");
    follow("Read messages");
    sees("the offsets 0 to 2");
    look("partition");
    field("From offset").fill("2");
    press("Read");
    assertThat(row("#")).containsText(new String[] {"third"});
    assertThat(row("#")).hasCount(1);
    field("From offset").fill("9");
    press("Read");
    sees("No message has this offset");
  }

  @Test
  @Breadth
  void aTraceShowsItsStepsOverQueues() {
    var queues = new String[] {"orders", "payments", "parcels"};
    for (var queue : queues) {
      cluster.push(queue, "eu", 1);
      trace(cluster.pop(queue, "workers").get(0), "order-17", Map.of("done", queue));
    }
    open(VIEWER, "traces");
    follow("order-17");
    assertThat(row("done")).containsText(queues);
    look("traces");
    follow("Messages");
    named(AriaRole.TABLE, "Messages").getByRole(AriaRole.BUTTON).first().click();
    assertThat(named(AriaRole.TABLE, "Trace events")).containsText("parcels");

    cluster.push("steps", "eu", 1);
    var message = cluster.pop("steps", "workers").get(0);
    for (int step = 0; step <= 100; step++) {
      trace(message, "long", Map.of("step", step));
    }
    open(VIEWER, "traces?name=long");
    assertThat(row("step").last()).containsText("{\"step\":99}");
    follow("Next page");
    page.reload();
    assertThat(row("step")).containsText(new String[] {"{\"step\":100}"});
    follow("Previous page");
    assertThat(row("step").first()).containsText("{\"step\":0}");
    assertThat(named(AriaRole.LINK, "Previous page")).hasCount(0);
  }

  private void trace(JsonNode message, String name, Map<String, ?> data) {
    cluster.post(
        "/api/v1/traces",
        Map.of(
            "partitionId",
            message.get("partitionId"),
            "transactionId",
            message.get("transactionId"),
            "traceNames",
            name,
            "data",
            data));
  }
}
