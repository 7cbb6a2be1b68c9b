package dev.queencell.endtoend;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.microsoft.playwright.options.AriaRole;
import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.ApiResponse;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * Tests SQS queues in the web console, and the one SQS action that the proxy accepts with a session
 * cookie.
 */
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

    var admin = signedIn(ADMIN, cluster.slug());
    refuses(call(signedIn(VIEWER, cluster.slug()), "CreateQueue", "a"), "AccessDenied");
    refuses(call(signedIn(ADMIN, "beside"), "CreateQueue", "a"), "AccessDenied");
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
