package workerbench;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.Delivery;
import com.rabbitmq.client.MessageProperties;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import tools.jackson.databind.json.JsonMapper;

/** Quorum queues, confirms, and an ack for each job. The prefetch is Spring AMQP's default. */
final class RabbitMq implements Library {
  private static final int PREFETCH = 250;

  private final JsonMapper json = new JsonMapper();
  private final Set<String> declared = new HashSet<>();
  private final Connection connection;
  private final Channel sending;

  RabbitMq() throws Exception {
    var factory = new ConnectionFactory();
    factory.setHost("127.0.0.1");
    factory.setPort(Integer.parseInt(System.getenv("PEER_PORT")));
    factory.setUsername("peers");
    factory.setPassword(System.getenv("PEER_PASSWORD"));
    connection = factory.newConnection();
    sending = connection.createChannel();
    sending.confirmSelect();
  }

  private void declare(String queue) throws IOException {
    if (declared.add(queue)) {
      sending.queueDeclare(queue, true, false, false, Map.of("x-queue-type", "quorum"));
    }
  }

  @Override
  public void fill(String queue, List<Job> jobs, int partitions) throws Exception {
    declare(queue);
    for (var job : jobs) {
      sending.basicPublish(
          "", queue, MessageProperties.PERSISTENT_BASIC, json.writeValueAsBytes(job));
    }
    sending.waitForConfirmsOrDie();
  }

  @Override
  public void send(String queue, Job job) throws Exception {
    fill(queue, List.of(job), 0);
  }

  @Override
  public Stop work(String queue, int concurrency, Consumer<Job> handler) throws IOException {
    declare(queue);
    var channel = connection.createChannel();
    var threads = Executors.newFixedThreadPool(Math.max(1, concurrency));
    Executor executor = concurrency == 0 ? Runnable::run : threads;
    channel.basicQos(PREFETCH);
    channel.basicConsume(
        queue,
        false,
        (_, delivery) -> executor.execute(() -> handle(channel, delivery, handler)),
        _ -> {});
    return () -> {
      threads.close();
      sending.queueDelete(queue);
    };
  }

  private void handle(Channel channel, Delivery delivery, Consumer<Job> handler) {
    handler.accept(json.readValue(delivery.getBody(), Job.class));
    try {
      channel.basicAck(delivery.getEnvelope().getDeliveryTag(), false);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
