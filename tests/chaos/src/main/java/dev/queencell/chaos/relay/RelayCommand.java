package dev.queencell.chaos.relay;

import dev.queencell.cell.output.Subcommand;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/**
 * {@code chaos.jar relay}: forwards TCP connections, and applies the commands on its standard input
 * to them: {@code pass}, {@code delay MS}, {@code stall}, {@code cut}. Replies to each with {@code
 * ok LINE} when it is in effect. Exits at the end of its input.
 */
@Command(
    name = "relay",
    description =
        "Relays TCP connections, and delays, stalls or resets them on commands from stdin.")
public final class RelayCommand extends Subcommand implements Callable<Integer> {
  private static final Pattern TARGET = Pattern.compile("([^:]+):([0-9]{1,5})");
  private static final Pattern LINE = Pattern.compile("pass|stall|cut|delay ([0-9]{1,6})");

  @Option(names = "--listen", required = true, description = "Port on the loopback address.")
  private int port;

  @Option(names = "--to", required = true, description = "HOST:PORT.")
  private String to;

  @Override
  public Integer call() throws IOException {
    var target = TARGET.matcher(to);
    if (!target.matches()) {
      throw new ParameterException(
          spec.commandLine(), "--to is '%s'; it takes HOST:PORT".formatted(to));
    }
    var address = new InetSocketAddress(target.group(1), Integer.parseInt(target.group(2)));
    try (var relay = Relay.open(port, address);
        var lines = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))) {
      print("ok pass\n");
      for (var line = lines.readLine(); line != null; line = lines.readLine()) {
        print(obey(relay, line) + "\n");
      }
    }
    return 0;
  }

  private static String obey(Relay relay, String line) {
    var match = LINE.matcher(line);
    if (!match.matches()) {
      return "no '%s'; it takes pass, delay MS, stall or cut".formatted(line);
    }
    relay.set(
        switch (line) {
          case "pass" -> Relay.Mode.PASS;
          case "stall" -> Relay.Mode.STALL;
          case "cut" -> Relay.Mode.CUT;
          default -> Relay.Mode.delay(Long.parseLong(match.group(1)));
        });
    return "ok " + line;
  }
}
