package dev.queencell.proxy.egress;

import dev.queencell.platform.Settings;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Optional;

/**
 * The operator's settings for calls of tenants' endpoints, and the rules that follow from them.
 *
 * @param proxy the egress proxy, which then resolves names and checks addresses; null for none
 * @param rootsFile further trusted certificates, in PEM; null for none
 */
public record EgressPolicy(Mode mode, URI proxy, Path rootsFile) {
  /** Which endpoints the cell calls. */
  public enum Mode {
    /** None. */
    OFF,
    /** HTTPS on port 443 at a public address, after the URL has consented. */
    PUBLIC,
    /** HTTP or HTTPS at any address but a link-local one. */
    TRUSTED
  }

  /** Reads the settings, and notes their problems there. */
  public static EgressPolicy read(Settings settings) {
    var mode = settings.choice("QUEENCELL_PROXY_TARGETS", "off", "off", "public", "trusted");
    var roots = settings.text("QUEENCELL_PROXY_TARGETS_CA_FILE", null);
    return new EgressPolicy(
        settings.isRehearsal() ? Mode.OFF : Mode.valueOf(mode.toUpperCase(Locale.ROOT)),
        proxy(settings),
        roots == null ? null : Path.of(roots));
  }

  private static URI proxy(Settings settings) {
    var name = "QUEENCELL_PROXY_TARGETS_EGRESS";
    var text = settings.text(name, null);
    if (text == null) {
      return null;
    }
    try {
      var url = new URI(text);
      if ("http".equals(url.getScheme()) && url.getHost() != null && url.getUserInfo() == null) {
        return url;
      }
    } catch (URISyntaxException e) {
      // Falls through to the one message for every unusable address.
    }
    settings.problem(name + " takes a URL like http://127.0.0.1:4750, without a password");
    return null;
  }

  public boolean isOn() {
    return mode != Mode.OFF;
  }

  public boolean isPublic() {
    return mode == Mode.PUBLIC;
  }

  /** Why a URL may not be called, as far as that shows without a lookup; empty for no URL. */
  public Optional<String> objection(String url) {
    try {
      var parsed = new URI(url);
      return parsed.getHost() == null ? Optional.empty() : objection(Origin.of(parsed));
    } catch (URISyntaxException e) {
      return Optional.empty();
    }
  }

  Optional<String> objection(Origin origin) {
    if (isPublic() && !(origin.isSecure() && origin.port() == Origin.HTTPS_PORT)) {
      return Optional.of("this cell calls only https URLs, on port 443");
    }
    return origin
        .literal()
        .filter(address -> proxy == null && !allows(address))
        .map(_ -> noAddress(origin.host()));
  }

  /** Whether a connection may go to an address. */
  boolean allows(InetAddress address) {
    var bytes = address.getAddress();
    return switch (mode) {
      case OFF -> false;
      case PUBLIC -> Addresses.isPublic(bytes) && !isOwn(address);
      case TRUSTED -> !Addresses.isLinkLocal(bytes);
    };
  }

  /** The same for an unknown name and a refused one, so that strangers can't probe for names. */
  String noAddress(String host) {
    return isPublic()
        ? host + " has no public address"
        : host + " has no address, or only a link-local one";
  }

  private static boolean isOwn(InetAddress address) {
    try {
      return NetworkInterface.getByInetAddress(address) != null;
    } catch (SocketException e) {
      return true;
    }
  }
}
