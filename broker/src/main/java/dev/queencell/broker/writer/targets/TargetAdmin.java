package dev.queencell.broker.writer.targets;

import static dev.queencell.broker.storage.DeliveryMode.JOBS;
import static dev.queencell.broker.storage.DeliveryMode.SPAN;

import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.TargetCommands;
import dev.queencell.broker.engine.TargetCommands.Change;
import dev.queencell.broker.engine.TargetCommands.Changed;
import dev.queencell.broker.engine.TargetCommands.From;
import dev.queencell.broker.engine.TargetCommands.View;
import dev.queencell.broker.engine.rule.OptionsJson;
import dev.queencell.broker.engine.rule.TargetRules;
import dev.queencell.broker.storage.QueueOptions;
import dev.queencell.broker.storage.Target;
import dev.queencell.broker.storage.crypto.PayloadCipher;
import dev.queencell.broker.storage.crypto.TargetSecrets;
import dev.queencell.broker.writer.admin.QueueAdmin;
import dev.queencell.broker.writer.delivery.ModeChanges;
import dev.queencell.broker.writer.delivery.Subscriptions;
import dev.queencell.broker.writer.pop.ParkedPops;
import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.GrowthLimits;
import dev.queencell.broker.writer.queue.OpenCommit;
import dev.queencell.broker.writer.queue.Queue;
import dev.queencell.broker.writer.queue.QueueCharge;
import dev.queencell.broker.writer.queue.QueueDirectory;
import dev.queencell.platform.HttpProblem;
import dev.queencell.platform.Json;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * Applies management requests to the targets of queues: sets, shows and removes them. A request
 * sends only what changes. The URL's query, the signing keys and the headers are <em>secrets</em>,
 * stored encrypted (<em>sealed</em>). A target needs a lease for each message, so it makes its
 * group "jobs". A queue whose own mode is "span" is converted while it has no group.
 */
public record TargetAdmin(
    OpenCommit commit,
    QueueDirectory directory,
    GrowthLimits growth,
    PayloadCipher cipher,
    Subscriptions subscriptions,
    ModeChanges modes,
    ParkedPops parked,
    QueueAdmin queues,
    DueTargets due) {
  /** Sets a target, and creates its queue if necessary. A refusal throws before any change. */
  public Changed put(UUID tenant, Change sent) {
    if (!cipher.loaded()) {
      throw new HttpProblem(
          409,
          "this cell has no encryption key for a target's secrets; its operator must set one",
          "no_encryption_key");
    }
    var queue = directory.find(tenant, sent.queue());
    var before = queues.optionsOf(tenant, sent.queue());
    if (before.target() == null) {
      requireFit(queue, directory.findPopped(tenant, sent.queue()), sent.from());
    }
    var target = changed(before.target(), sent, before.unshiftedMicros(commit.nowMicros()));
    if (target.equals(before.target())) {
      return new Changed(view(queue).orElseThrow(), false);
    }
    var options = withLeasePerMessage(OptionsJson.withTarget(before, target));
    if (queue == null) {
      queue = queues.create(tenant, sent.queue(), /* namespace= */ "", /* task= */ "", options);
    } else {
      growth.requireMemory(
          tenant,
          QueueCharge.ofConfiguring(queue, sent.queue(), queue.namespace(), queue.task(), options)
              + queue.charge.ofRegistering(PopRequest.QUEUE_MODE));
      change(queue, options);
    }
    var group = directory.group(queue, PopRequest.QUEUE_MODE);
    modes.chooseJobs(group);
    subscriptions.registerOnce(
        group, /* skipsStored= */ sent.from() == From.NEW && queue.namedGroups() > 0);
    due.reviewWithoutBackoff(queue);
    return new Changed(view(queue).orElseThrow(), true);
  }

  /**
   * Checks that a queue can get a target. For a missing one, {@code queue} is null, but {@code
   * popped} may be a placeholder with the groups whose pops wait for it.
   */
  private static void requireFit(Queue queue, Queue popped, From from) {
    if (queue != null && queue.isSqs()) {
      throw unsupported("an SQS queue can't have a target; set it on a new queue, and push there");
    }
    var own = queue == null ? null : queue.groups.get(PopRequest.QUEUE_MODE);
    if ((popped != null && popped.options().isSpanForAll() && !popped.groups.isEmpty())
        || (own != null && own.hasPopped() && own.delivery() == SPAN)) {
      throw unsupported(
          "a queue can't have a target once it has been popped with delivery \"span\", by the default "
              + "group or by all; change its delivery to \"jobs\" or \"shared\" first");
    }
    if (from == null
        && queue != null
        && !queue.groups.isEmpty()
        && !queue.groups.containsKey(PopRequest.QUEUE_MODE)) {
      throw new HttpProblem(
          409,
          "only named consumer groups have read this queue; send \"from\":\"new\", or"
              + " \"from\":\"all\" to deliver the stored messages too",
          "target_needs_from");
    }
  }

  private static HttpProblem unsupported(String why) {
    return new HttpProblem(409, why, "target_unsupported");
  }

  /** Turns a queue's "span" into "jobs"; whatever else the tenant has set stays. */
  private static QueueOptions withLeasePerMessage(QueueOptions options) {
    var changes = Json.object();
    if (options.isSpanForAll()) {
      changes.put("delivery", JOBS.toString());
    }
    try {
      return OptionsJson.apply(options, changes, /* replace= */ false);
    } catch (IllegalArgumentException e) {
      throw unsupported("a target needs delivery \"jobs\", and " + e.getMessage());
    }
  }

  /** The target after a request; equal to the one before if the request changes nothing. */
  private Target changed(Target before, Change sent, long now) {
    var old = before == null ? null : before.settings();
    var stored = old == null ? null : TargetSecrets.open(old.sealed(), cipher).orElse(null);
    boolean isNewOrUnreadable = stored == null;
    if (sent.url() == null && isNewOrUnreadable) {
      throw HttpProblem.badRequest("bad body: url is missing");
    }
    var whole = sent.url() == null ? old.url() + stored.query() : sent.url();
    var url = whole.split("\\?", 2)[0];
    var secrets = secrets(sent, whole.substring(url.length()), isOnHost(old, url) ? stored : null);
    boolean isSameUrl = stored != null && whole.equals(old.url() + stored.query());
    boolean isSameCall = isSameUrl && secrets.equals(stored);
    int timeoutSeconds =
        old == null ? TargetCommands.TIMEOUT_SECONDS_DEFAULT : old.timeoutSeconds();
    int concurrency = old == null ? TargetCommands.CONCURRENCY_DEFAULT : old.concurrency();
    var settings =
        new Target.Settings(
            url,
            !secrets.query().isEmpty(),
            secrets.signing().size(),
            secrets.headers().keySet().stream().sorted().toList(),
            isSameCall ? old.sealed() : secrets.seal(cipher),
            sent.timeoutSeconds().orElse(timeoutSeconds),
            sent.concurrency().orElse(concurrency));
    if (before == null) {
      return new Target(settings, now, /* consented= */ false, TargetRules.fresh(now, null));
    }
    // A revision is a time, so it also differs from that of a target that was removed earlier.
    return new Target(
        settings,
        settings.equals(old) ? before.revision() : Math.max(now, before.revision() + 1),
        before.consented() && isSameUrl, // A new URL must answer the challenge anew.
        health(before.health(), isSameCall, sent.resumes(), now));
  }

  private static boolean isOnHost(Target.Settings settings, String url) {
    return settings != null
        && URI.create(settings.url()).getHost().equalsIgnoreCase(URI.create(url).getHost());
  }

  /** The secrets sent, else those kept. {@code kept} is null for another host, which gets none. */
  private static TargetSecrets secrets(Change sent, String query, TargetSecrets kept) {
    if (sent.secrets() == null && kept == null) {
      throw HttpProblem.badRequest(
          "bad body: secrets is missing; a new target needs it, and so does one on another host");
    }
    List<String> signing = sent.secrets() == null ? kept.signing() : sent.secrets();
    Map<String, String> keptHeaders = kept == null ? Map.of() : kept.headers();
    return new TargetSecrets(query, signing, sent.headers() == null ? keptHeaders : sent.headers());
  }

  /** The health after a request. A resumed target stops resting, and is failing until reached. */
  private static Target.Health health(
      Target.Health before, boolean isSameCall, boolean resumes, long now) {
    if (!isSameCall || before.stoppedBecause() != null) { // Any request restarts a stopped one.
      return TargetRules.fresh(now, isSameCall ? before.lastError() : null);
    }
    long noRest = 0;
    return resumes && before.restUntilMicros() > now
        ? new Target.Health(
            before.sinceMicros(),
            null,
            before.outage(),
            noRest,
            before.window(),
            before.lastError())
        : before;
  }

  /** Changes a queue's options, and ends the deliverer's parked pops, whose settings are stale. */
  private void change(Queue queue, QueueOptions options) {
    var group = queue.groups.get(PopRequest.QUEUE_MODE);
    if (group != null) {
      parked.endEmpty(group, pop -> pop.limits().isForTarget());
    }
    queues.change(queue, queue.namespace(), queue.task(), options);
  }

  /** Removes a target; false without one. Its calls in flight still settle their messages. */
  public boolean delete(UUID tenant, String name) {
    var queue = directory.find(tenant, name);
    if (queue == null || queue.options().target() == null) {
      return false;
    }
    change(queue, OptionsJson.withTarget(queue.options(), null));
    due.reviewWithoutBackoff(queue);
    return true;
  }

  /** Why some consumer groups may not be deleted; null unless a target reads as one of them. */
  public static HttpProblem refusalToDelete(List<Group> groups) {
    var read = groups.stream().filter(TargetGroup::is).findAny().orElse(null);
    return read == null
        ? null
        : new HttpProblem(
            409,
            ("the target of queue %s reads as this group, and would get every finished job again;"
                    + " remove the target first, or seek")
                .formatted(read.queue.key.name()),
            "group_has_target");
  }

  /** What users see of a queue's target; empty without a target, or for a null queue. */
  public Optional<View> view(Queue queue) {
    if (queue == null || queue.options().target() == null) {
      return Optional.empty();
    }
    var options = queue.options();
    var health = options.target().health();
    var timeline = commit.timeline();
    var error = health.lastError();
    long restUntil = TargetRules.restUntilMicros(options);
    boolean rests = restUntil > commit.nowMicros() && restUntil != Long.MAX_VALUE;
    return Optional.of(
        new View(
            queue.key.name(),
            options.target(),
            timeline.instant(options.shiftedMicros(health.sinceMicros())),
            error == null ? null : timeline.instant(options.shiftedMicros(error.atMicros())),
            rests ? timeline.instant(restUntil) : null));
  }
}
