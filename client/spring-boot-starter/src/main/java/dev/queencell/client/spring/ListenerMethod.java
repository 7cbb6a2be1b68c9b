package dev.queencell.client.spring;

import dev.queencell.client.Codec;
import dev.queencell.client.Consumption;
import dev.queencell.client.Message;
import dev.queencell.client.PopRequest;
import dev.queencell.client.QueenClient;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.support.AopUtils;
import org.springframework.core.GenericTypeResolver;
import org.springframework.core.MethodIntrospector;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.AsyncAnnotationAdvisor;
import org.springframework.util.ReflectionUtils;

/**
 * A bean method that is annotated with {@link QueenListener}, validated and ready to consume
 * messages.
 */
record ListenerMethod(
    Object bean,
    Method method,
    boolean takesMessage,
    Codec<Object> codec,
    Consumption.Settings settings) {
  private static final long WAIT_MS = 20_000;

  /** The listeners of a class, with the inherited ones. */
  static Map<Method, QueenListener> declaredIn(Class<?> type) {
    MethodIntrospector.MetadataLookup<QueenListener> lookup =
        method -> AnnotatedElementUtils.findMergedAnnotation(method, QueenListener.class);
    return AnnotationUtils.isCandidateClass(type, QueenListener.class)
        ? MethodIntrospector.selectMethods(type, lookup)
        : Map.of();
  }

  /**
   * Checks a method.
   *
   * @param resolve replaces placeholders
   * @throws IllegalStateException when it can't be a listener
   */
  static ListenerMethod of(
      Object bean,
      Method method,
      QueenListener listener,
      PayloadCodecs codecs,
      UnaryOperator<String> resolve) {
    // A method that returns a future would have its message acked before the work is done.
    if (method.getParameterCount() != 1 || method.getReturnType() != void.class) {
      throw new IllegalStateException(
          "a @QueenListener returns void and takes the payload or a Message of it: " + method);
    }
    if (isAsync(bean, method)) {
      throw new IllegalStateException(
          "a @QueenListener can't be @Async, since its message would be completed before the work"
              + " is done; set its threads instead: "
              + method);
    }
    var type =
        GenericTypeResolver.resolveType(
            method.getGenericParameterTypes()[0], AopUtils.getTargetClass(bean));
    boolean takesMessage = method.getParameterTypes()[0] == Message.class;
    var pop = PopRequest.fromQueue(resolve.apply(listener.queue())).waitUpTo(WAIT_MS);
    if (listener.batch() != 0) {
      pop = pop.batch(listener.batch());
    }
    var group = resolve.apply(listener.group());
    if (!group.isEmpty()) {
      pop = pop.group(group).subscriptionMode(resolve.apply(listener.subscriptionMode()));
    }
    var settings =
        Consumption.Settings.of(pop, listener.leaseSeconds())
            .withThreads(Integer.parseInt(resolve.apply(listener.threads())));
    if (listener.timeoutSeconds() < 0) {
      throw new IllegalStateException("timeoutSeconds of a @QueenListener is negative: " + method);
    }
    // Through the bean's proxy, so that @Transactional commits before the ack.
    var invocable = AopUtils.selectInvocableMethod(method, bean.getClass());
    ReflectionUtils.makeAccessible(invocable);
    return new ListenerMethod(
        bean,
        invocable,
        takesMessage,
        codecs.of(takesMessage ? payloadOf(type) : type),
        settings
            .withTimeLimit(
                listener.timeoutSeconds() == 0
                    ? null
                    : Duration.ofSeconds(listener.timeoutSeconds()))
            .withMaxOverdue(
                maxOverdue(resolve.apply(listener.maxOverdue()), settings.threads(), method)));
  }

  private static int maxOverdue(String given, int threads, Method method) {
    int count = given.isEmpty() ? threads : Integer.parseInt(given);
    if (count < 0) {
      throw new IllegalStateException("maxOverdue of a @QueenListener is negative: " + method);
    }
    return count;
  }

  /** Looks at the bean's proxy too, since {@code @EnableAsync} may name another annotation. */
  private static boolean isAsync(Object bean, Method method) {
    var type = AopUtils.getTargetClass(bean);
    return AnnotatedElementUtils.hasAnnotation(method, Async.class)
        || AnnotatedElementUtils.hasAnnotation(type, Async.class)
        || (bean instanceof Advised proxy
            && Arrays.stream(proxy.getAdvisors())
                .anyMatch(advisor ->
                    advisor instanceof AsyncAnnotationAdvisor async
                        && async.getPointcut().getMethodMatcher().matches(method, type)));
  }

  private static Type payloadOf(Type message) {
    return message instanceof ParameterizedType generic
        ? generic.getActualTypeArguments()[0]
        : Object.class;
  }

  Consumption start(QueenClient client, QueenTemplate followUps) {
    return client.consume(settings, codec, job -> new ListenerCall(job, followUps).run(this::call));
  }

  private void call(Message<Object> message) throws Exception {
    try {
      method.invoke(bean, takesMessage ? message : message.payload());
    } catch (InvocationTargetException e) {
      ReflectionUtils.rethrowException(e.getTargetException());
    }
  }
}
