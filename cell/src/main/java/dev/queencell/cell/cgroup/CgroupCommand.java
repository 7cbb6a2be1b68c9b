package dev.queencell.cell.cgroup;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * The subcommand {@code cgroup}, which changes or checks the CPU and memory limits of a cell's
 * Linux control groups, or removes the groups.
 */
@Command(
    name = "cgroup",
    description = "Manages a cell's cgroups: a parent with the caps, and a child for each process.",
    mixinStandardHelpOptions = true)
public final class CgroupCommand {
  @Command(
      name = "caps",
      description = "Changes the caps and reads them back from the kernel.",
      mixinStandardHelpOptions = true)
  void caps(
      @Option(
              names = "--name",
              required = true,
              description = "the parent cgroup's name, which starts with queencell")
          String name,
      @Option(names = "--cpus", defaultValue = "0", description = "cap in CPUs; 0 = none")
          double cpus,
      @Option(names = "--mem", defaultValue = "0", description = "cap in GiB; 0 = none") double gib,
      @Option(
              names = "--made",
              description = "only checks the groups, which another manager created")
          boolean made) {
    var caps = Caps.of(cpus, gib);
    if (made) {
      Detection.required().requireInForce(name, caps);
    } else {
      Detection.required().cap(name, caps);
    }
  }

  @Command(
      name = "remove",
      description = "Removes the groups; refuses while a process is in one of them.",
      mixinStandardHelpOptions = true)
  void remove(
      @Option(
              names = "--name",
              required = true,
              description = "the parent cgroup's name, which starts with queencell")
          String name) {
    Detection.required().remove(name);
  }
}
