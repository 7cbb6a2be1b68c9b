package dev.queencell.state.features.mail;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;

/** An SMTP server for the replies that GreenMail can't be made to give. */
final class FaultySmtp implements AutoCloseable {
  /** The texts of the mails that have arrived, whatever the reply was. */
  final List<String> mails = new CopyOnWriteArrayList<>();

  /** The reply to a command, or to "." for the end of a mail; all others succeed. */
  volatile Map<String, String> replies = Map.of();

  private final ServerSocket listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());

  FaultySmtp() throws IOException {
    Thread.ofVirtual().start(this::accept);
  }

  int port() {
    return listener.getLocalPort();
  }

  @Override
  public void close() throws IOException {
    listener.close();
  }

  private void accept() {
    while (!listener.isClosed()) {
      try (var socket = listener.accept()) {
        serve(socket);
      } catch (IOException e) {
        // The client has left, or the test is over.
      }
    }
  }

  private void serve(Socket socket) throws IOException {
    var in =
        new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8));
    var out = new PrintStream(socket.getOutputStream(), true, StandardCharsets.UTF_8);
    out.print("220 ready\r\n");
    for (var line = in.readLine(); line != null; line = in.readLine()) {
      var command = line.split(" ", -1)[0];
      if (command.equals("DATA")) {
        out.print("354 go on\r\n");
        mails.add(
            in.lines().takeWhile(text -> !text.equals(".")).collect(Collectors.joining("\n")));
        command = ".";
      }
      var success =
          switch (command) {
            case "EHLO" -> "250-hello\r\n250 AUTH PLAIN";
            case "AUTH" -> "235 welcome";
            default -> "250 ok";
          };
      out.print(replies.getOrDefault(command, success) + "\r\n");
    }
  }
}
