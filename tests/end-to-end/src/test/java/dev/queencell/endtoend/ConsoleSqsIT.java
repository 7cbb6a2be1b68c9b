package dev.queencell.endtoend;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.microsoft.playwright.options.AriaRole;
import dev.queencell.platform.Json;
import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.ApiResponse;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.Breadth;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * Tests SQS queues in the web console, and the SQS actions that the proxy accepts with a session
 * cookie.
 */
class ConsoleSqsIT extends ConsoleFixture {
  @Test
  @Breadth
  void anAdminMakesSqsQueuesWhoseJobsRaiseNoAlarmOnTheirOrdinaryWay() {
    for (var target : List.of("", "failed")) {
      open(ADMIN, "queues");
      press("Create an SQS queue");
      field("Name").fill(target.isEmpty() ? "failed" : "tasks");
      field("Visibility timeout, seconds").fill("3600");
      field("Dead-letter queue").selectOption(target);
      look("sqs-new");
      confirm("Create");
    }
    sees(cell.processes.proxyUrl() + "/000000000000/tasks");
    sees("To failed after 5 receives");
    cluster.configure("tasks", Map.of("retryDelay", 3_600_000));
    cluster.push("tasks", "p", Map.of("body", "<a \"b\">"));
    var held = cluster.pop("tasks", "workers");
    page.reload();
    sees("workers: In flight");
    cluster.ack("workers", held, "failed", "busy");
    page.reload();
    sees("workers: Retrying");
    assertThat(page.locator(".strip.warn, .strip.bad")).hasCount(0);
    look("sqs-queue");
    follow("Settings");
    assertThat(field("Retention period, seconds")).isVisible();
    assertThat(field("Retry limit")).hasCount(0);
    assertThat(field("Delivery mode (FIFO or work queue)")).hasCount(0);
    follow("Status");
    follow("failed");
    sees("Dead-letter queue of");

    cluster.push("native", "p", Map.of("body", "wrapped"));
    open(ADMIN, "messages");
    assertThat(row("tasks").locator("code")).hasText("<a \"b\">");
    assertThat(row("native").locator("code")).hasText("{\"body\":\"wrapped\"}");
    row("tasks").getByRole(AriaRole.BUTTON).click();
    assertThat(named(AriaRole.REGION, "Body").locator("pre")).hasText("<a \"b\">");
    look("sqs-message");
    open(ADMIN, "members");
    assertThat(row("POST /").last()).containsText(ADMIN);
  }

  @Test
  @Breadth
  void messagesThatRanOutOfReceivesAreCountedListedAndRedriven() {
    var sqs = failThreeInvoices();
    open(VIEWER, "queues");
    assertThat(row("3 in inv-dlq")).hasCount(1);
    assertThat(row("Dead letters").locator("[data-title='Dead letters']")).hasText("3");
    follow("Overview");
    assertThat(named(AriaRole.GROUP, "Dead letters")).containsText("3 stored");
    open(VIEWER, "queue?queue=inv&tab=messages");
    assertThat(row("Moved to inv-dlq")).hasCount(3);
    assertThat(row("paid").locator("[data-title=Status]")).hasText("Finished");
    follow("Dead letters");
    sees("3 dead letters in inv-dlq");
    assertThat(button("Redrive 3")).hasCount(0);

    open(ADMIN, "queue?queue=inv-dlq");
    sees("This dead-letter queue holds 3 messages");
    press("Delete");
    sees("This is the dead-letter queue of inv");
    press("Cancel");
    press("Pause");
    sees("discards a message that has waited for 4 days");
    open(ADMIN, "dead-letters");
    assertThat(row("invoice").locator("[data-title='Source queue']"))
        .hasText(new String[] {"inv", "inv", "inv"});
    look("sqs-dead-letters");
    press("Redrive 3");
    look("sqs-redrive");
    confirm("Start the redrive");
    sees("Redrive done: 3 of 3");
    sees("0 dead letters in inv-dlq");
    page.reload();
    sees("Redrive done: 3 of 3");
    assertEquals(3, cluster.count("inv", "pending"));

    sqs.sqs("ReceiveMessage", "{'QueueUrl':'inv','VisibilityTimeout':3600}").ok();
    open(ADMIN, "groups?search=inv");
    pressIn("In flight", "Dead-letter message");
    sees("The message moves to the dead-letter queue inv-dlq");
    confirm("Dead-letter");
    sees("This dead-letter queue of inv holds 1 message");

    sqs.sqs("CreateQueue", redriving("reminders")).ok();
    open(ADMIN, "queues");
    assertThat(row("1 in inv-dlq (shared by 2 queues)")).hasCount(2);
    sqs.sqs("DeleteQueue", "{'QueueUrl':'reminders'}").ok();
    sqs.sqs("SetQueueAttributes", "{'QueueUrl':'inv','Attributes':{'RedrivePolicy':''}}").ok();
    open(ADMIN, "dead-letters");
    sees("1 dead letter in inv-dlq");
    sees("make it the dead-letter queue of a redrive policy again");
    assertThat(row("invoice")).hasCount(1);
    assertThat(page.getByText("The progress of redrives is unknown")).hasCount(0);
  }

  /** The request for a queue whose dead-letter queue is inv-dlq. */
  private static String redriving(String name) {
    var policy =
        Json.object()
            .put("deadLetterTargetArn", "arn:aws:sqs:us-east-1:000000000000:inv-dlq")
            .put("maxReceiveCount", 1);
    var queue = Json.object().put("QueueName", name);
    queue.putObject("Attributes").put("RedrivePolicy", policy.toString());
    return queue.toString();
  }

  /** Also deletes a fourth message. Returns a client of the cluster at the broker. */
  private ApiClient failThreeInvoices() {
    var tenant = cell.control("GET", "/clusters/" + cluster.slug(), Map.of());
    var sqs =
        cell.processes
            .client(cell.processes.brokerUrl())
            .with("x-queen-tenant", tenant.get("broker_tenant_uuid").asString());
    sqs.sqs("CreateQueue", "{'QueueName':'inv-dlq'}").ok();
    sqs.sqs("CreateQueue", redriving("inv")).ok();
    sqs.sqs("SendMessage", "{'QueueUrl':'inv','MessageBody':'paid'}").ok();
    var paid = sqs.sqs("ReceiveMessage", "{'QueueUrl':'inv'}").ok().at("/Messages/0/ReceiptHandle");
    sqs.sqs("DeleteMessage", "{'QueueUrl':'inv','ReceiptHandle':%s}".formatted(paid)).ok();
    for (int n = 1; n <= 3; n++) {
      sqs.sqs("SendMessage", "{'QueueUrl':'inv','MessageBody':'invoice %d'}".formatted(n)).ok();
    }
    Await.until(
        "the invoices are moved",
        () -> {
          sqs.sqs("ReceiveMessage", "{'QueueUrl':'inv','VisibilityTimeout':0}").ok();
          return cluster.count("inv-dlq", "pending") == 3;
        });
    return sqs;
  }

  @Test
  void aSessionCreatesOnlyWhatItsRoleAndPlanAllowAndDoesNothingElse() {
    cell.control("POST", "/tenants", Map.of("slug", "beside"));
    cell.control(
        "POST",
        "/clusters",
        Map.of("tenant_slug", "beside", "slug", "beside", "plan", "bench", "cell", "bench"));
    var id = cell.control("GET", "/clusters/" + cluster.slug(), Map.of()).get("id").asString();
    cell.control("PUT", "/clusters/" + id + "/overrides", Map.of("max_queues", 1));

    var admin = signedIn(ADMIN, cluster.slug());
    refuses(call(signedIn(VIEWER, cluster.slug()), "CreateQueue", "a"), "AccessDenied");
    refuses(call(signedIn(ADMIN, "beside"), "CreateQueue", "a"), "AccessDenied");
    refuses(call(signedIn(VIEWER, cluster.slug()), "StartMessageMoveTask", "a"), "AccessDenied");
    var unsigned = "MissingAuthenticationToken";
    refuses(call(admin.with("Origin", "http://other.example"), "CreateQueue", "a"), unsigned);
    refuses(call(admin.with("Sec-Fetch-Site", "same-site"), "CreateQueue", "a"), unsigned);
    refuses(call(admin, "GetQueueUrl", "a"), unsigned);
    // A call with a signature is judged by the signature alone.
    refuses(
        call(admin.with("Authorization", "AWS4-HMAC-SHA256 x"), "CreateQueue", "a"),
        "IncompleteSignature");
    assertEquals(0, cluster.get("/api/v1/resources/queues").get("queues").size());

    assertEquals(200, call(admin, "CreateQueue", "first").status());
    refuses(call(admin, "CreateQueue", "second"), "OverLimit");
  }

  private ApiClient signedIn(String email, String slug) {
    return cell.proxy
        .with("Cookie", "queen_session=" + cell.session(email))
        .with("x-queen-act-cluster", slug);
  }

  private static ApiResponse call(ApiClient client, String action, String queue) {
    return client.sqs(action, "{'QueueName':'%s'}".formatted(queue));
  }

  private static void refuses(ApiResponse response, String error) {
    assertTrue(response.status() / 100 == 4 && response.body().contains(error), response::body);
  }
}
