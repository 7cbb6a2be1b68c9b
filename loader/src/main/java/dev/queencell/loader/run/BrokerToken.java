package dev.queencell.loader.run;

import dev.queencell.client.Caller;
import dev.queencell.loader.options.Home;
import dev.queencell.loader.options.Option;
import dev.queencell.loader.options.Options;
import dev.queencell.platform.TextFile;
import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.nio.file.Path;

/**
 * Chooses the token for a broker's port: that of a given file, else the home's. The home's token
 * goes to the home's broker alone, since whoever gets it can act as any tenant there.
 */
public final class BrokerToken {
  public static final Option<String> FILE =
      Option.any(
          "broker-token-file",
          "a file",
          "the file with the broker's token (default: the cell's token, which is sent only to that cell's broker)");

  private BrokerToken() {}

  /**
   * The caller for the broker at this URL; without a token if none is known.
   *
   * @throws SetupException when the given file can't be read
   */
  public static Caller callerAt(String url, Options options, Home home) {
    var given = options.get(FILE, null);
    var file =
        given == null && isOfHome(url, home)
            ? home.get("QUEENCELL_BROKER_TOKEN_FILE", null)
            : given;
    try {
      return file == null ? Caller.ANONYMOUS : Caller.withApiKey(TextFile.secret(Path.of(file)));
    } catch (IOException e) {
      if (given != null) {
        throw new SetupException("-broker-token-file %s can't be read".formatted(file));
      }
      // Another user may still load the proxy, or a broker that is open.
      return Caller.ANONYMOUS;
    }
  }

  private static boolean isOfHome(String url, Home home) {
    try {
      var called = URI.create(url);
      var own = URI.create(home.get("QUEENCELL_BROKER_URL", ""));
      return called.getHost() != null
          && own.getHost() != null
          && called.getPort() == own.getPort()
          && InetAddress.getByName(called.getHost()).equals(InetAddress.getByName(own.getHost()));
    } catch (IllegalArgumentException | UnknownHostException e) {
      return false;
    }
  }
}
