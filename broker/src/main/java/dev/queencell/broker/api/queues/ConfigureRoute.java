package dev.queencell.broker.api.queues;

import dev.queencell.api.header.InternalHeader;
import dev.queencell.broker.api.http.ApiRequest;
import dev.queencell.broker.api.http.ApiRoutes;
import dev.queencell.broker.api.http.Document;
import dev.queencell.broker.api.http.IgnoredFields;
import dev.queencell.broker.api.http.MissingFeatures;
import dev.queencell.broker.api.http.Names;
import dev.queencell.broker.api.http.Tenancy.Access;
import dev.queencell.broker.api.http.Times;
import dev.queencell.broker.api.json.BodyScan;
import dev.queencell.broker.engine.Declared;
import dev.queencell.broker.engine.Declarer;
import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.engine.ExpiringMessages;
import dev.queencell.broker.engine.OptionRefusedException;
import dev.queencell.broker.engine.QueueSettings;
import dev.queencell.broker.storage.OptionTable;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** {@code POST /api/v1/configure}: creates a queue or changes its options. */
public record ConfigureRoute(Engine engine) {

  /** The options whose refusal names them in a field {@code invalid}, as Queen MQ's does. */
  private static final List<String> SINK_HOLDS =
      List.of("retentionSinkHold", "retentionSinkHoldMaxSeconds");

  /** Top-level keys that are not options, for a body that has its options at the top level. */
  private static final List<String> NO_OPTIONS =
      List.of("queue", "options", "mode", "replace", "keepMessages");

  /** The options that Queen MQ's clients send for a {@code create()} that names none. */
  private static final JsonNode UNASKED =
      Json.mapper()
          .readTree(
              """
              {"leaseTime":300,"retryLimit":3,"priority":0,"delayedProcessing":0,"windowBuffer":0,
               "maxSize":0,"retentionSeconds":0,"completedRetentionSeconds":0,"encryptionEnabled":false}
              """);

  public void register(ApiRoutes routes) {
    routes.post(
        "/api/v1/configure", request -> configure(request, request.access(), request.utf8Json()));
  }

  private Document configure(ApiRequest request, Access access, ObjectNode body) {
    var tenant = access.tenant();
    var queue = Names.checked(ApiRequest.requiredText(body, "queue"), "bad body: queue");
    access.grants().requireQueue(queue);
    boolean replace = replaces(body.get("mode"));
    boolean keepsMessages = keepsMessages(body.path("keepMessages"));
    var options = options(body);
    MissingFeatures.refuse(body);
    MissingFeatures.refuse(options);
    var refusal = sinkHoldRefusal(options);
    if (refusal != null) {
      return refusal;
    }
    var namespace = label(body, options, "namespace");
    var task = label(body, options, "task");
    var ignored = ignoredOptions(body, options);
    if (!replace && options.equals(UNASKED)) {
      options.removeAll();
    }
    if (options.has("paused")) {
      ObjectNode pauser = Json.mapper().valueToTree(request.exchange.caller().shown());
      options.set("pauser", pauser.put("at", Times.text(Times.micros(Instant.now()))));
    }
    var settings = new QueueSettings(queue, namespace, task, options, replace);
    try {
      if (access.grants().isLimited()
          || request.ctx.header(InternalHeader.DECLARE_ONLY.field) != null) {
        var declarer =
            access.grants().consumesAllPartitions(queue) ? Declarer.WORKER : Declarer.PARTNER;
        return switch (engine.declare(tenant, settings, declarer, request.exchange.caps())) {
          case Declared.Accepted(var view) ->
              IgnoredFields.addOptions(new QueueDocuments(view).configured(), ignored.stream());
          case Declared.Refused refused -> changeRefusal(declarer, refused);
        };
      }
      var expiring = engine.expiringUnder(tenant, queue, options, replace);
      if (keepsMessages && !expiring.equals(ExpiringMessages.NONE)) {
        throw new HttpProblem(
            409, "the new options would discard " + inWords(expiring), "would_discard");
      }
      var view = engine.configure(tenant, settings, request.exchange.caps());
      var response = withWarning(new QueueDocuments(view).configured(), expiring);
      return IgnoredFields.addOptions(response, ignored.stream());
    } catch (OptionRefusedException e) {
      var problem =
          e.isQueueInUse()
              ? new HttpProblem(409, e.getMessage(), "queue_in_use")
              : HttpProblem.badRequest(e.getMessage());
      throw problem.about(e.field());
    } catch (IllegalArgumentException e) {
      throw HttpProblem.badRequest(e.getMessage());
    }
  }

  private static Document changeRefusal(Declarer declarer, Declared.Refused refused) {
    var differing = refused.differingOptions();
    var names = String.join(", ", differing);
    var text =
        switch (declarer) {
          case WORKER ->
              "the queue exists with other options (%s); changing them requires the scope admin"
                  .formatted(names);
          case PARTNER ->
              ("this API key's grants do not allow it to change these options (%s); declare them in"
                      + " the queue's worker, or with the scope admin")
                  .formatted(names);
        };
    if (refused.changesSpanGroup()) {
      text += ". A consumer group has the mode \"span\", and only that scope can change its mode";
    }
    return Document.of("error", text)
        .put("code", "forbidden")
        .put("reason", "missing_scope")
        .put("differingOptions", differing)
        .withStatus(403);
  }

  private static Document withWarning(Document response, ExpiringMessages expiring) {
    if (expiring.equals(ExpiringMessages.NONE)) {
      return response;
    }
    return response
        .put("expiringMessages", expiring.count())
        .put("warning", "the new options will discard " + inWords(expiring));
  }

  private static String inWords(ExpiringMessages expiring) {
    return expiring.count()
        + (expiring.count() == 1 ? " waiting message" : " waiting messages")
        + (expiring.exact() ? "" : " or more; the queue is too large to count them all");
  }

  private static boolean keepsMessages(JsonNode sent) {
    if (!sent.isBoolean() && !sent.isMissingNode() && !sent.isNull()) {
      throw BodyScan.bad("keepMessages must be true or false");
    }
    return sent.booleanValue(false);
  }

  /**
   * The names that have no effect: unknown options, and options outside the object {@code options}.
   */
  private static List<String> ignoredOptions(ObjectNode request, ObjectNode options) {
    var unknown =
        options.propertyNames().stream().filter(name -> OptionTable.named(name).isEmpty());
    var misplaced =
        request.propertyNames().stream()
            .filter(name -> !NO_OPTIONS.contains(name) && !options.has(name))
            .filter(name -> !name.equals("namespace") && !name.equals("task"));
    return Stream.concat(unknown, misplaced).toList();
  }

  private static boolean replaces(JsonNode mode) {
    if (mode == null || mode.isNull()) {
      return false;
    }
    return switch (mode.stringValue("")) {
      case "merge" -> false;
      case "replace" -> true;
      default -> throw HttpProblem.badRequest("mode must be \"merge\" or \"replace\", got " + mode);
    };
  }

  private static ObjectNode options(ObjectNode request) {
    var options = request.get("options");
    if (options instanceof ObjectNode object) {
      object.remove("replace");
      return object;
    }
    if (options != null && !options.isNull()) {
      throw BodyScan.bad("options must be an object");
    }
    return request.deepCopy().remove(NO_OPTIONS);
  }

  /**
   * The queue's namespace or task; a value at the top level wins over one among the options. Null
   * keeps the stored value, and an empty text resets it. Removes the key from {@code options},
   * since it is not stored as an option.
   */
  private static String label(ObjectNode request, ObjectNode options, String key) {
    var name = request.path(key).stringValue("");
    if (name.isEmpty()) {
      name = options.path(key).isNull() ? "" : ApiRequest.text(options, key);
    }
    options.remove(key);
    return name == null ? null : Names.text(name, "bad body: " + key);
  }

  /** Validates the two options whose error has its own format; null when they are valid. */
  private static Document sinkHoldRefusal(ObjectNode options) {
    for (var name : SINK_HOLDS) {
      var option = OptionTable.named(name).orElseThrow();
      if (options.hasNonNull(name) && !option.accepts(options.get(name))) {
        return Document.of("error", name + " " + option.bounds())
            .put("invalid", name)
            .withStatus(400);
      }
    }
    return null;
  }
}
