package workerbench;

import dev.queencell.client.spring.QueenListener;
import java.util.Map;
import java.util.function.Consumer;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;

/** A {@link QueenListener} in a Spring Boot application, which starts anew for each queue. */
final class SpringListener extends QueenCell {
  @EnableAutoConfiguration
  static final class Application {}

  record Listener(Consumer<Job> handler) {
    @QueenListener(queue = "${queue}", group = "workers", threads = "${threads}")
    public void handle(Job job) {
      handler.accept(job);
    }
  }

  @Override
  public Stop work(String queue, int concurrency, Consumer<Job> handler) {
    var key = System.getenv("QUEEN_KEY");
    var listener = new Listener(handler);
    return new SpringApplicationBuilder(Application.class)
            .properties(
                Map.of("queue", queue, "threads", Math.max(1, concurrency), "queen.api-key", key))
            .initializers(
                context -> context.getBeanFactory().registerSingleton("listener", listener))
            .run()
        ::close;
  }
}
