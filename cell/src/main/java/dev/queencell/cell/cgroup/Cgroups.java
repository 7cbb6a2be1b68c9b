package dev.queencell.cell.cgroup;

import dev.queencell.platform.process.KernelFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;

/**
 * Creates, limits, reads and removes the Linux control groups of the cells (queue installations) on
 * this machine. A group is named by its path below the root of the hierarchy: {@code queencell} is
 * a cell, {@code queencell/broker} one of its processes.
 *
 * <p>A change that the kernel refuses throws an {@link IllegalStateException} that names the file
 * and the reason. Stateless; two processes may use it at once.
 */
public abstract sealed class Cgroups permits CgroupsV1, CgroupsV2 {
  private static final Pattern CELL = Pattern.compile("queencell[a-z0-9_.-]{0,80}");
  private static final Pattern GROUP = Pattern.compile(CELL.pattern() + "(/[a-z0-9_.-]{1,80})?");

  /** An emptied group may stay busy for a moment. */
  private static final long REMOVE_DEADLINE_MS = 5_000;

  private static final long REMOVE_PAUSE_MS = 10;

  final Kernel kernel;

  Cgroups(Kernel kernel) {
    this.kernel = kernel;
  }

  /** 1 or 2. */
  public abstract int version();

  /** The top folders of all hierarchies that a group is made in. */
  abstract List<Path> tops();

  /** Gets the tops ready for groups with caps. */
  void prepareTops() throws IOException {}

  /** Called for a new parent before its children are made. */
  abstract void prepareCell(String cell) throws IOException;

  abstract void writeCaps(String cell, Caps caps) throws IOException;

  /** The caps in force, read from the kernel. */
  public abstract Caps caps(String cell);

  /** The tightest caps of a group and of those above it. */
  public Caps tightestCaps(String group) {
    var parent = group.substring(0, Math.max(0, group.lastIndexOf('/')));
    return group.isEmpty() ? caps(group) : caps(group).tighter(tightestCaps(parent));
  }

  /** What a group has used. */
  public abstract GroupUsage usage(String group);

  /**
   * The kernel counts shared memory, such as PostgreSQL's buffers, as cached, but can't drop it.
   */
  static OptionalLong pageCache(Path memory, String cachedKey, String sharedKey) {
    var stat = KernelFile.keyed(memory.resolve("memory.stat"));
    return stat.containsKey(cachedKey)
        ? OptionalLong.of(Math.max(0, stat.get(cachedKey) - stat.getOrDefault(sharedKey, 0L)))
        : OptionalLong.empty();
  }

  /** The folder whose list of processes counts. */
  abstract Path processFolder(String group);

  /**
   * Makes a cell's group with a child for each process, and caps it. What is there already stays.
   *
   * @throws IllegalStateException when the kernel refuses, also when it reads another cap back;
   *     nothing new is left then
   */
  public void create(String cell, List<String> children, Caps caps) {
    requireCell(cell);
    children.forEach(child -> requireGroup(cell + "/" + child));
    boolean keep = exists(cell);
    try {
      prepareTops();
      for (var top : tops()) {
        kernel.makeGroup(top.resolve(cell));
      }
      prepareCell(cell);
      for (var top : tops()) {
        for (var child : children) {
          kernel.makeGroup(top.resolve(cell).resolve(child));
        }
      }
      cap(cell, caps);
      keep = true;
    } catch (IOException e) {
      throw new IllegalStateException("can't create the control group " + cell + ": " + text(e), e);
    } finally {
      if (!keep) {
        removeQuietly(cell);
      }
    }
  }

  /**
   * Changes the caps, also of a group in use, and checks what the kernel made of it.
   *
   * @throws IllegalStateException when it refuses (less memory than is in use and can't be freed)
   *     or reads another cap back
   */
  public void cap(String cell, Caps caps) {
    requireExisting(cell);
    try {
      writeCaps(cell, caps);
    } catch (IOException e) {
      throw new IllegalStateException("can't cap " + cell + ": " + text(e), e);
    }
    requireInForce(cell, caps);
  }

  /**
   * Checks the caps of a group that anybody has made.
   *
   * @throws IllegalStateException when the kernel has others
   */
  public void requireInForce(String cell, Caps caps) {
    var inForce = caps(cell);
    boolean cpuHolds = Math.abs(inForce.cpus() - caps.cpus()) < 0.01;
    // The kernel rounds memory down to pages, of 64 KiB on some machines.
    boolean memoryHolds = Math.abs(inForce.memoryBytes() - caps.memoryBytes()) < 64 * 1024;
    if (!cpuHolds || !memoryHolds) {
      throw new IllegalStateException(
          "the kernel has %s CPUs and %d bytes for %s instead of %s and %d; 0 is no cap"
              .formatted(
                  inForce.cpus(), inForce.memoryBytes(), cell, caps.cpus(), caps.memoryBytes()));
    }
  }

  /** The files that a process's number is written to, to put it into the group. */
  public List<Path> joinFiles(String group) {
    requireExisting(group);
    return tops().stream().map(top -> top.resolve(group).resolve("cgroup.procs")).toList();
  }

  /** The processes in the group itself, not those in groups below it. */
  public List<Long> processes(String group) {
    return KernelFile.lines(processFolder(group).resolve("cgroup.procs")).stream()
        .map(Long::valueOf)
        .toList();
  }

  public boolean exists(String group) {
    return Files.isDirectory(processFolder(group));
  }

  /**
   * Removes a cell's groups, those below first, all of them or none. None there is no failure.
   *
   * @throws IllegalStateException naming the processes that are still in it
   */
  public void remove(String cell) {
    requireCell(cell);
    var folders = tops().stream().flatMap(top -> depthFirst(top.resolve(cell)).stream()).toList();
    for (var folder : folders) {
      var pids = KernelFile.lines(folder.resolve("cgroup.procs"));
      if (!pids.isEmpty()) {
        throw new IllegalStateException(
            "can't remove %s: processes in it: %s".formatted(folder, String.join(", ", pids)));
      }
    }
    folders.forEach(this::removeFolder);
  }

  void removeQuietly(String cell) {
    try {
      remove(cell);
    } catch (IllegalStateException e) {
      // The earlier failure is the one to report; an empty group is harmless.
    }
  }

  private static List<Path> depthFirst(Path folder) {
    if (!Files.isDirectory(folder)) {
      return List.of();
    }
    try (var entries = Files.walk(folder)) {
      return entries.filter(Files::isDirectory).toList().reversed();
    } catch (IOException e) {
      throw new IllegalStateException("can't list " + folder + ": " + text(e), e);
    }
  }

  private void removeFolder(Path folder) {
    long deadlineNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(REMOVE_DEADLINE_MS);
    while (true) {
      try {
        kernel.removeGroup(folder);
        return;
      } catch (IOException e) {
        if (System.nanoTime() - deadlineNanos > 0) {
          throw new IllegalStateException("can't remove %s: %s".formatted(folder, text(e)), e);
        }
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(REMOVE_PAUSE_MS));
      }
    }
  }

  private void requireExisting(String group) {
    requireGroup(group);
    if (!exists(group)) {
      throw new IllegalStateException(
          "no control group %s (%s)".formatted(group, processFolder(group)));
    }
  }

  private static void requireCell(String cell) {
    if (!CELL.matcher(cell).matches()) {
      throw new IllegalArgumentException(
          "group is '%s'; it takes queencell or queencell with letters, digits, '-', '_', '.'"
              .formatted(cell));
    }
  }

  private static void requireGroup(String group) {
    if (!GROUP.matcher(group).matches() || group.contains("..") || group.endsWith("/.")) {
      throw new IllegalArgumentException(
          "group is '%s'; it takes queencell… or queencell…/CHILD".formatted(group));
    }
  }

  private static String text(IOException e) {
    return e.getMessage() == null
        ? e.toString()
        : e.getClass().getSimpleName() + ": " + e.getMessage();
  }
}
