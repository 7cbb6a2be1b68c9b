package dev.queencell.broker;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.tngtech.archunit.core.domain.AccessTarget;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaField;
import com.tngtech.archunit.core.domain.JavaMember;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.domain.properties.HasModifiers;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import dev.queencell.broker.host.Clock;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Checks the allowed dependencies between the broker's packages, and the writer's encapsulation.
 */
class BrokerArchitectureTest {
  private static final String ROOT = "dev.queencell.broker";

  /** Nested types count too. */
  private static final int WRITER_PUBLIC_TYPES_MAX = 20;

  private static final String WRITER_ENTRANCES =
      "\\w+Calls|\\w+Config|Term|Ownership|TermRunner|TransactionParticipant|ParticipantContext";

  /**
   * Each package with the names of those that it may use; all may use "share" and "host", and the
   * root puts them together. A package of "api" or "features" may also use {@link #ROUTES_MAY_USE}.
   */
  private static final Map<String, String> MAY_USE =
      Map.ofEntries(
          Map.entry("host", ""),
          Map.entry("share", ""),
          Map.entry("storage", ""),
          Map.entry("crypto", "storage"),
          Map.entry("journal", "storage"),
          Map.entry("engine", "storage"),
          Map.entry("rule", "engine storage"),
          Map.entry("spool", "engine crypto storage"),
          Map.entry("writer", "rule journal engine crypto storage"),
          Map.entry("retention", "writer engine storage"),
          Map.entry("owner", "writer retention journal engine storage"),
          Map.entry("auth", ""),
          Map.entry("maintenance", "storage"),
          Map.entry("json", "storage"),
          Map.entry("http", "json engine auth storage"),
          Map.entry("message", "spool"),
          Map.entry("queues", "rule"),
          Map.entry("groups", "rule"),
          Map.entry("deadletters", ""),
          Map.entry("system", "spool"),
          Map.entry("features", ""),
          Map.entry("entries", ""),
          Map.entry("kv", "entries"),
          Map.entry("timers", "entries queues"),
          Map.entry("transactions", "entries kv timers message"),
          Map.entry("streams", "entries"),
          Map.entry("sqs", "timers message auth"),
          Map.entry("targets", "queues rule"),
          Map.entry("monitor", "timers entries groups deadletters rule"),
          Map.entry("ephemeral", ""),
          Map.entry("fetch", ""),
          Map.entry("traces", ""),
          Map.entry("history", ""),
          Map.entry("browse", ""),
          Map.entry("move", ""));

  private static final String ROUTES_MAY_USE =
      "features http json maintenance writer engine crypto storage";

  /** The packages of "api" that routes are built from. */
  private static final String BELOW_ROUTES = "auth|maintenance|json|http";

  /**
   * Each subpackage of the writer with those that it may use, beside "tenant" and "clock". It
   * stands below all of them, and none uses the writer's own package.
   */
  private static final Map<String, List<String>> SUBPACKAGE_MAY_USE =
      Map.ofEntries(
          Map.entry("clock", List.of()),
          Map.entry("inbox", List.of()),
          Map.entry("tenant", List.of()),
          Map.entry("queue", List.of("inbox")),
          Map.entry("ack", List.of("queue", "inbox")),
          Map.entry("dedup", List.of("queue", "inbox")),
          Map.entry("entries", List.of("queue", "inbox")),
          Map.entry("push", List.of("entries", "dedup", "queue", "inbox")),
          Map.entry("retention", List.of("dedup", "queue")),
          Map.entry("delivery", List.of("retention", "push", "ack", "queue")),
          Map.entry("paging", List.of("delivery", "retention", "dedup", "queue", "inbox")),
          Map.entry("pop", List.of("delivery", "push", "queue", "inbox")),
          Map.entry("span", List.of("delivery", "ack", "queue", "inbox")),
          Map.entry(
              "admin",
              List.of(
                  "pop", "paging", "delivery", "retention", "entries", "ack", "queue", "inbox")),
          Map.entry(
              "commit",
              List.of(
                  "pop", "delivery", "retention", "push", "entries", "dedup", "queue", "inbox")),
          Map.entry("transaction", List.of("span", "push", "entries", "ack", "queue", "inbox")),
          Map.entry("targets", List.of("admin", "pop", "delivery", "queue")),
          Map.entry(
              "jobs", List.of("targets", "paging", "delivery", "push", "ack", "queue", "inbox")),
          Map.entry(
              "residency",
              List.of(
                  "jobs",
                  "commit",
                  "admin",
                  "pop",
                  "paging",
                  "delivery",
                  "retention",
                  "push",
                  "dedup",
                  "queue",
                  "inbox")),
          Map.entry("sqs", List.of("jobs", "admin", "push", "entries", "queue", "inbox")));

  /** The ways to the system's time. */
  private static final Pattern SYSTEM_TIME =
      Pattern.compile(
          "System\\.(nanoTime|currentTimeMillis)|^java\\.time\\.\\w+\\.(now|system|tick)"
              + "|Host\\.system|\\.Waits\\.<init>");

  private static final JavaClasses CLASSES =
      new ClassFileImporter()
          .withImportOption(new ImportOption.DoNotIncludeTests())
          .importPackages(ROOT);

  @Test
  void everyPackageUsesOnlyThoseItMayKnow() {
    var against = new TreeSet<String>();
    for (var type : CLASSES) {
      var own = packageOf(type);
      for (var used : used(type)) {
        var other = packageOf(used);
        boolean allowed = own.isEmpty() || own.equals(other) || mayUse(type).contains(other);
        if (!allowed) {
          against.add(own + " uses " + (other.isEmpty() ? "the root" : other));
        }
      }
    }
    assertEquals("", String.join("\n", against));
  }

  private static List<String> mayUse(JavaClass type) {
    var own = packageOf(type);
    boolean hasRoutes =
        type.getPackageName().matches(ROOT + "\\.(api|features)\\b.*")
            && !own.matches(BELOW_ROUTES);
    var names = "share host " + MAY_USE.get(own) + (hasRoutes ? " " + ROUTES_MAY_USE : "");
    return List.of(names.split(" +"));
  }

  /** Beside {@code Core}, the root's classes put core and features together. */
  @Test
  void theCoreUsesNoFeature() {
    noClasses()
        .that()
        .resideOutsideOfPackages(ROOT, ROOT + ".features..")
        .or()
        .belongToAnyOf(Core.class)
        .should()
        .dependOnClassesThat()
        .resideInAPackage(ROOT + ".features..")
        .check(CLASSES);
  }

  @Test
  void everySubpackageOfTheWriterUsesOnlyThoseItMayKnow() {
    var against = new TreeSet<String>();
    for (var type : writerTypes().filter(BrokerArchitectureTest::isInSubpackage).toList()) {
      var own = subpackageOf(type);
      used(type).stream()
          .filter(BrokerArchitectureTest::isInWriter)
          .filter(used -> !subpackageOf(used).matches("tenant|clock"))
          .filter(used ->
              !subpackageOf(used).equals(own)
                  && !SUBPACKAGE_MAY_USE.get(own).contains(subpackageOf(used)))
          .forEach(used -> against.add(own + ": " + type.getName() + " uses " + used.getName()));
    }
    assertEquals("", String.join("\n", against));
  }

  /** Others use a cursor as a {@code GroupCursor}, and its rules as a {@code Leasing}. */
  @Test
  void onlyItsOwnPackageKnowsTheClassOfACursor() {
    var classes = CLASSES.get(ROOT + ".writer.queue.GroupCursor").getAllSubclasses();
    assertEquals(2, classes.size());
    var others =
        classes.stream()
            .flatMap(cursor -> cursor.getDirectDependenciesToSelf().stream())
            .filter(
                use -> !use.getOriginClass().getPackage().equals(use.getTargetClass().getPackage()))
            .map(Object::toString);
    assertEquals(List.of(), others.toList());
  }

  /** State changes by methods that are named for their events, and keep related fields in step. */
  @Test
  void noClassOfTheWriterOpensAMutableFieldToOtherPackages() {
    var open =
        writerTypes()
            .flatMap(type -> type.getFields().stream())
            .filter(field -> !field.getModifiers().contains(JavaModifier.FINAL))
            .filter(field -> field.getModifiers().contains(JavaModifier.PUBLIC))
            .map(JavaField::getFullName);
    assertEquals(List.of(), open.toList());
  }

  /** A class gets the parts that it uses. One that hands its parts on would be a bag of fields. */
  @Test
  void noClassInASubpackageReachesAPartOfTheWriterThroughAnother() {
    var parts =
        CLASSES.get(ROOT + ".writer.WriterParts").getFields().stream()
            .map(JavaField::getRawType)
            .filter(BrokerArchitectureTest::isInSubpackage)
            .collect(Collectors.toSet());
    var reaches =
        writerTypes()
            .filter(BrokerArchitectureTest::isInSubpackage)
            .flatMap(type -> type.getAccessesFromSelf().stream())
            .filter(access -> !access.getOriginOwner().equals(access.getTargetOwner()))
            .filter(access ->
                !access
                    .getTargetOwner()
                    .getEnclosingClass()
                    .equals(Optional.of(access.getOriginOwner())))
            .filter(access ->
                switch (access.getTarget()) {
                  case AccessTarget.FieldAccessTarget field -> parts.contains(field.getRawType());
                  case AccessTarget.MethodCallTarget method ->
                      parts.contains(method.getRawReturnType());
                  default -> false;
                })
            .map(JavaAccess::getDescription);
    assertEquals(List.of(), reaches.toList());
  }

  /** A component that kept all parts would hide which of them it uses. */
  @Test
  void onlyTheTermAndItsLoopKeepAllPartsOfTheWriter() {
    var keepers =
        CLASSES.get(ROOT + ".writer.WriterParts").getFieldsWithTypeOfSelf().stream()
            .map(field -> field.getOwner().getSimpleName());
    assertEquals(Set.of("Term", "Writer"), keepers.collect(Collectors.toSet()));
  }

  @Test
  void theWriterAndItsRulesTakeTimeOnlyFromTheInjectedClock() {
    var readers = new TreeSet<String>();
    for (var type : CLASSES) {
      if (packageOf(type).matches("(writer|rule|journal|retention)(\\..+)?")) {
        type.getAccessesFromSelf().stream()
            .map(access -> access.getTarget().getFullName())
            .filter(SYSTEM_TIME.asPredicate())
            .forEach(source -> readers.add(type.getSimpleName() + " uses " + source));
      }
    }
    assertEquals(Set.of(), readers);
  }

  @Test
  void theWriterHasAtMostTwentyPublicTypes() {
    var names = entrances().map(JavaClass::getName).toList();
    assertTrue(names.size() <= WRITER_PUBLIC_TYPES_MAX, names.size() + " public types: " + names);
  }

  @Test
  void noOtherPackageUsesAMutableFieldOfTheWriter() {
    var mutable =
        entrances()
            .flatMap(type -> type.getFields().stream())
            .filter(BrokerArchitectureTest::isUsedOutside)
            .filter(field ->
                !field.getModifiers().contains(JavaModifier.FINAL) || !isValue(field.getRawType()))
            .map(JavaField::getFullName);
    assertEquals(List.of(), mutable.toList());
  }

  /** A final field can still hold a collection or a counter, which others could change. */
  private static boolean isValue(JavaClass type) {
    return type.isPrimitive()
        || type.isRecord()
        || type.isEnum()
        || type.isEquivalentTo(String.class)
        || type.isEquivalentTo(Clock.class);
  }

  /** A hidden type in a signature would let a lambda or a {@code var} outside hold the memory. */
  @Test
  void noOtherPackageUsesAMemberThatTakesOrGivesTheWritersMemory() {
    var leaks =
        entrances()
            .flatMap(type -> type.getMembers().stream())
            .filter(BrokerArchitectureTest::isUsedOutside)
            .filter(member ->
                member.getAllInvolvedRawTypes().stream().anyMatch(BrokerArchitectureTest::isHidden))
            .map(JavaMember::getFullName);
    assertEquals(List.of(), leaks.toList());
  }

  @Test
  void otherPackagesUseOnlyTheWritersCommandsTermsAndSettings() {
    var others =
        CLASSES.stream()
            .filter(type -> !isInWriter(type))
            .flatMap(type -> used(type).stream())
            .filter(BrokerArchitectureTest::isInWriter)
            .filter(BrokerArchitectureTest::isHidden)
            .map(JavaClass::getName);
    assertEquals(Set.of(), others.collect(Collectors.toSet()));
  }

  private static Stream<JavaClass> writerTypes() {
    return CLASSES.stream().filter(BrokerArchitectureTest::isInWriter);
  }

  /**
   * The types that other packages may use; a public type of a subpackage is for the writer only.
   */
  private static Stream<JavaClass> entrances() {
    return writerTypes().filter(type -> !isHidden(type));
  }

  private static boolean isInSubpackage(JavaClass type) {
    return type.getPackageName().startsWith(ROOT + ".writer.")
        && !subpackageOf(type).equals("calls");
  }

  /** Empty for the writer's own package. */
  private static String subpackageOf(JavaClass type) {
    return type.getPackageName().replaceFirst(".*\\.writer\\.?", "");
  }

  private static boolean isInWriter(JavaClass type) {
    return (type.getPackageName() + ".").startsWith(ROOT + ".writer.");
  }

  private static boolean isHidden(JavaClass type) {
    return isInWriter(type)
        && ((isInSubpackage(type) && !subpackageOf(type).equals("transaction"))
            || !isPublic(type)
            || !type.getSimpleName().matches(WRITER_ENTRANCES));
  }

  private static boolean isUsedOutside(JavaMember member) {
    return member.getAccessesToSelf().stream()
        .anyMatch(access -> !isInWriter(access.getOriginOwner()));
  }

  private static boolean isPublic(HasModifiers element) {
    return element.getModifiers().contains(JavaModifier.PUBLIC);
  }

  private static Set<JavaClass> used(JavaClass type) {
    return type.getDirectDependenciesFromSelf().stream()
        .map(dependency -> dependency.getTargetClass().getBaseComponentType())
        .filter(used -> (used.getPackageName() + ".").startsWith(ROOT + "."))
        .collect(Collectors.toSet());
  }

  private static String packageOf(JavaClass type) {
    return type.getPackageName()
        .substring(ROOT.length())
        .replaceFirst("^\\.((api|features|engine|storage)\\.)?", "")
        .replaceFirst("^writer\\..*", "writer");
  }
}
