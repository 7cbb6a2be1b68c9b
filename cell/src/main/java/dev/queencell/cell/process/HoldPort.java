package dev.queencell.cell.process;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.invoke.MethodHandle;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.UnresolvedAddressException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Opens a listening socket, and then executes another program, which inherits the socket as its
 * standard input. A supervisor that is started this way keeps the port open while its service
 * restarts, and clients wait in the kernel's accept queue. Under systemd a socket unit does the
 * same.
 *
 * <p>Java can neither move a file descriptor nor replace its process, so this calls the C library.
 */
public final class HoldPort {
  /** The kernel lowers this to {@code net.core.somaxconn}. */
  private static final int ACCEPT_QUEUE = 65_535;

  private static final Path DESCRIPTORS = Path.of("/proc/self/fd");
  private static final int F_SETFD = 2;
  private static final int FD_CLOEXEC = 1;

  private HoldPort() {}

  /** Takes a host and a port, and then the command with its arguments. */
  @SuppressWarnings("SystemOut")
  public static void main(String[] arguments) throws Throwable {
    var command = List.of(arguments).subList(2, arguments.length);
    try (var socket = ServerSocketChannel.open()) {
      listen(socket, arguments[0], Integer.parseInt(arguments[1]));
      exec(command);
    }
    System.err.println("can't run " + command.getFirst());
    System.exit(127);
  }

  private static void listen(ServerSocketChannel socket, String host, int port) throws Throwable {
    try {
      socket.setOption(StandardSocketOptions.SO_REUSEADDR, true);
      socket.bind(new InetSocketAddress(host, port), ACCEPT_QUEUE);
    } catch (IOException | UnresolvedAddressException e) {
      // The service then tries to open the port itself, and reports why it can't.
      return;
    }
    var getsockname = function("getsockname", List.of(JAVA_INT, ADDRESS, ADDRESS));
    try (var arena = Arena.ofConfined()) {
      for (int descriptor : descriptors()) {
        // Both sockaddr_in and sockaddr_in6 begin with the family and the port in network order.
        var address = arena.allocate(4);
        if ((int) getsockname.invokeExact(descriptor, address, arena.allocateFrom(JAVA_INT, 4)) == 0
            && address.asByteBuffer().getChar(2) == port) {
          function("dup2", List.of(JAVA_INT, JAVA_INT)).invoke(descriptor, 0);
          return;
        }
      }
    }
  }

  /** Returns only if the command can't be run. */
  private static void exec(List<String> command) throws Throwable {
    var fcntl =
        function("fcntl", List.of(JAVA_INT, JAVA_INT, JAVA_INT), Linker.Option.firstVariadicArg(2));
    for (int descriptor : descriptors()) {
      fcntl.invoke(descriptor, F_SETFD, FD_CLOEXEC);
    }
    try (var arena = Arena.ofConfined()) {
      var argv = arena.allocate(ADDRESS, command.size() + 1L);
      for (int i = 0; i < command.size(); i++) {
        argv.setAtIndex(ADDRESS, i, arena.allocateFrom(command.get(i)));
      }
      function("execvp", List.of(ADDRESS, ADDRESS)).invoke(argv.get(ADDRESS, 0), argv);
    }
  }

  /** The open file descriptors but for standard input, output and error. */
  private static int[] descriptors() throws IOException {
    try (var entries = Files.list(DESCRIPTORS)) {
      return entries
          .mapToInt(entry -> Integer.parseInt(entry.getFileName().toString()))
          .filter(descriptor -> descriptor > 2)
          .toArray();
    }
  }

  @SuppressWarnings("restricted")
  private static MethodHandle function(
      String name, List<? extends MemoryLayout> parameters, Linker.Option... options) {
    var linker = Linker.nativeLinker();
    return linker.downcallHandle(
        linker.defaultLookup().findOrThrow(name),
        FunctionDescriptor.of(JAVA_INT, parameters.toArray(MemoryLayout[]::new)),
        options);
  }
}
