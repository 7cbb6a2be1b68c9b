package dev.queencell.client.spring;

import jakarta.persistence.EntityManager;
import java.sql.Connection;
import java.util.function.Function;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.orm.jpa.EntityManagerFactoryInfo;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * The entity manager that Spring keeps open during a web request ("open in view"). It holds its
 * connection between transactions, and requests that each waited for a second one could exhaust the
 * pool. Needs spring-orm.
 */
record SessionInView(EntityManager entities) {
  static @Nullable SessionInView ofThread(DataSource source) {
    for (var resource : TransactionSynchronizationManager.getResourceMap().entrySet()) {
      if (resource.getKey() instanceof EntityManagerFactoryInfo factory
          && resource.getValue() instanceof EntityManagerHolder holder
          && factory.getDataSource() != null
          && DataSources.targetOf(factory.getDataSource()).equals(source)) {
        return new SessionInView(holder.getEntityManager());
      }
    }
    return null;
  }

  <T> T onConnection(Function<Connection, T> work) {
    return entities.<Connection, T>callWithConnection(work::apply);
  }
}
