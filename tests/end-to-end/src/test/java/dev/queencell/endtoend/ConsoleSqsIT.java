package dev.queencell.endtoend;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.microsoft.playwright.options.AriaRole;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** SQS queues in the console, and the one SQS action that the proxy takes with a session. */
class ConsoleSqsIT extends ConsoleFixture {
  @Test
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
  void aSessionCreatesOnlyWhatItsRoleAndPlanAllowAndDoesNothingElse() {
    cell.control("POST", "/tenants", Map.of("slug", "beside"));
    cell.control(
        "POST",
        "/clusters",
        Map.of("tenant_slug", "beside", "slug", "beside", "plan", "bench", "cell", "bench"));
    var id = cell.control("GET", "/clusters/" + cluster.slug(), Map.of()).get("id").asString();
    cell.control("PUT", "/clusters/" + id + "/overrides", Map.of("max_queues", 1));

    refuses(call(VIEWER, "CreateQueue", "a"), "AccessDenied");
    refuses(
        call(ADMIN, "CreateQueue", "a").setHeader("x-queen-act-cluster", "beside"), "AccessDenied");
    var unsigned = "MissingAuthenticationToken";
    refuses(call(ADMIN, "CreateQueue", "a").header("Origin", "http://other.example"), unsigned);
    refuses(call(ADMIN, "CreateQueue", "a").header("Sec-Fetch-Site", "same-site"), unsigned);
    refuses(call(ADMIN, "GetQueueUrl", "a"), unsigned);
    // A call with a signature is judged by the signature alone.
    refuses(
        call(ADMIN, "CreateQueue", "a").header("Authorization", "AWS4-HMAC-SHA256 x"),
        "IncompleteSignature");
    assertEquals(0, cluster.get("/api/v1/resources/queues").get("queues").size());

    assertEquals(200, cell.send(call(ADMIN, "CreateQueue", "first")).statusCode());
    refuses(call(ADMIN, "CreateQueue", "second"), "OverLimit");
  }

  private HttpRequest.Builder call(String email, String action, String queue) {
    return cell.request("/")
        .header("Cookie", "queen_session=" + cell.session(email))
        .header("x-queen-act-cluster", cluster.slug())
        .header("Content-Type", "application/x-amz-json-1.0")
        .header("X-Amz-Target", "AmazonSQS." + action)
        .POST(BodyPublishers.ofString("{\"QueueName\":\"%s\"}".formatted(queue)));
  }

  private void refuses(HttpRequest.Builder call, String error) {
    var response = cell.send(call);
    assertTrue(response.statusCode() / 100 == 4 && response.body().contains(error), response::body);
  }
}
