package dev.queencell.client.spring;

import java.util.Objects;
import javax.sql.DataSource;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;

/** Finds the data source under which Spring's transaction managers bind their connections. */
final class DataSources {
  private DataSources() {}

  static DataSource targetOf(DataSource source) {
    return source instanceof TransactionAwareDataSourceProxy proxy
        ? Objects.requireNonNull(proxy.getTargetDataSource())
        : source;
  }
}
