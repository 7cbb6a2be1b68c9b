package dev.queencell.client.spring;

import java.sql.SQLException;
import java.util.Objects;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;

/** Looks through the wrappers of an application's data source. */
final class DataSources {
  private DataSources() {}

  /** The data source under which Spring's transaction managers bind their connections. */
  static DataSource targetOf(DataSource source) {
    return source instanceof TransactionAwareDataSourceProxy proxy
        ? Objects.requireNonNull(proxy.getTargetDataSource())
        : source;
  }

  /** Null unless the source is or wraps one of that type. */
  static <T> @Nullable T unwrap(DataSource source, Class<T> type) {
    try {
      return source.isWrapperFor(type) ? source.unwrap(type) : null;
    } catch (SQLException notAWrapper) {
      return null;
    }
  }
}
