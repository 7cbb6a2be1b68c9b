package dev.queencell.broker.api.http;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.broker.StateCase;
import dev.queencell.testsupport.ApiClient;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

/** Tests that a response lists exactly the request's fields and parameters that had no effect. */
class IgnoredFieldsIT extends StateCase {

  private final ApiClient client = cell.tenant();

  private static String named(JsonNode body) {
    return (body.isArray() ? body.path(0) : body)
        .path("ignoredFields")
        .valueStream()
        .map(JsonNode::stringValue)
        .collect(Collectors.joining(", "));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          items[].delayMs | POST push | {'items':[{'queue':'q','payload':{'x':1},'delayMs':1,'tz':null},{'queue':'q','payload':1,'delayMs':2}]}
          ?delay, delaySeconds | POST push?delay=5 | {'delaySeconds':5,'items':[{'queue':'q','payload':1}]}
          ?group, ?wait | GET pop/queue/q?group=g&wait&batch=1&subscriptionMode=all |
          ?group | GET pop/queue/empty?group=g |
          ?max, acknowledgments[].delay | POST pop/queue/q?max=1 | {'acknowledgments':[{'transactionId':'t','leaseId':'l','delay':1}]}
          ?consumerGroup, delaySeconds | POST ack?consumerGroup=g | {'transactionId':'t','status':'retry','delaySeconds':5}
          status, acknowledgments[].consumerGroup | POST ack/batch | {'status':'failed','acknowledgments':[{'transactionId':'t','consumerGroup':'g'}]}
          leaseSeconds | POST lease/l/extend | {'leaseSeconds':5}
          seconds | POST lease/l/extend | {'seconds':'600'}
          operations[].delayMs, timer | POST transaction | {'operations':[{'type':'push','queue':'q','delayMs':1}],'timer':[]}
          operations[].delaySeconds, operations[].items[].at | POST transaction | {'operations':[{'type':'push','delaySeconds':1,'items':[{'queue':'q','at':1}]}]}
          timers[].tz | POST transaction | {'operations':[],'timers':[{'op':'schedule','queue':'q','timerKey':'k','cron':'@daily','payload':'','tz':'UTC'}]}
          timeZone, operations[].timeZone | POST timers | {'timeZone':'UTC','operations':[{'op':'schedule','queue':'q','timerKey':'k','delayMs':9999,'txn':'t','payload':'','timeZone':'UTC'}]}
          operations[].ttl | POST kv | [{'op':'put','ns':'n','key':'k','value':{'x':1},'forever':true,'ttl':5}]
          ttl | PUT kv/n/k | {'value':1,'forever':true,'ttl':5}
          operations[].wait | POST locks | [{'op':'acquire','name':'l','ttlSeconds':5,'wait':true}]
          max | POST resources/kv/list | {'namespace':'n','max':1}
          messages[].delaySeconds | POST ephemeral/push | {'queue':'q','messages':[{'payload':1,'delaySeconds':5}]}
          ?consumerGroup | GET ephemeral/pop?queue=q&consumerGroup=g |
          entries[].limit | POST fetch | {'entries':[{'queue':'q','offset':0,'limit':1}]}
          since | POST partitions/changed | {'entries':[{'queue':'q'}],'since':'x'}
          sinkQueue | POST /streams/v1/queries | {'name':'s','source_queue':'q','config_hash':'h','sinkQueue':'out'}
          ?leaseTime | POST configure?leaseTime=5 | {'queue':'q'}
          ?name | GET resources/queues?name=q |
          """)
  void headerAndBodyNameWhatWasIgnored(String expected, String call, String body) {
    assertEquals("", named(client.postOk("push", "{'items':[{'queue':'q','payload':1}]}")));
    var parts = call.split(" ", -1);
    var response = client.send(parts[0], parts[1], body == null ? "" : body);

    assertEquals(expected, response.header("x-queen-ignored"), response.body());
    if (response.status() != 204) {
      assertEquals(expected, named(response.json()));
    }
  }

  @Test
  void eachTimerNamesItsOwnFields() {
    var schedule = "{'op':'schedule','queue':'q','cron':'@daily','payload':'','timerKey':";
    var results =
        client
            .postOk(
                "timers", "[" + schedule + "'a','timeZone':'UTC'}," + schedule + "'b','tz':'UTC'}]")
            .get("results");
    assertEquals("", named(results.get(0)));
    assertEquals("tz", named(results.get(1)));
  }

  @Test
  void namesAreBoundedAndSafeInAHeader() {
    var fields =
        IntStream.range(0, 99)
            .mapToObj(i -> "'%02d\\r\\n,é\\ud800%s':1,".formatted(i, "x".repeat(999)))
            .collect(Collectors.joining());
    var response =
        client.send("POST", "push", "{" + fields + "'items':[{'queue':'q','payload':1}]}");
    var names = response.header("x-queen-ignored").split(", ", -1);
    assertEquals(20, names.length);
    assertEquals("00____?" + "x".repeat(57), names[0]);
    assertEquals(20, response.json().get(0).get("ignoredFields").size());
  }

  @Test
  void configureSaysHowManyWaitingJobsItDiscards() {
    client.postOk(
        "push", "{'items':[{'queue':'q','partition':'p','payload':1,'delaySeconds':7200}]}");
    var response = client.postOk("configure", "{'queue':'q','maxWaitTimeSeconds':3600}");
    assertEquals(1, response.get("expiringMessages").intValue());
  }
}
